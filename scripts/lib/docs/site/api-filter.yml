apiRules:
  # Members that every record, object or exception has.
  - exclude:
      uidRegex: \.(Equals|GetHashCode|ToString|Deconstruct|PrintMembers|EqualityContract|op_(Ine|E)quality)($|\()
      type: Member
  - exclude:
      uidRegex: ^System\.(Object|ValueType|Exception)$
      type: Type
