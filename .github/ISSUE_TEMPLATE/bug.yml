name: Bug report
description: Jarvis did or said something wrong. For a vulnerability, read SECURITY.md instead.
body:
  - type: textarea
    id: what
    attributes:
      label: What happened?
      description: Say what you did, what you expected, and what Jarvis did. Quote its messages.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `jarvis --version`, which the settings also show.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of jarvis doctor
      description: "`jarvis doctor --report` writes it to a redacted file. Read that file before you paste it."
      render: text
    validations:
      required: true
