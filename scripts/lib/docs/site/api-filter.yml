apiRules:
  # Of Broker.Protocol, only the types that the SDK's methods take and return.
  - exclude:
      uidRegex: ^Broker\.Protocol\.(?!Admin|ErrorCode|Compression($|\.CompressionType)|Records($|\.RecordError))
  - exclude:
      uidRegex: ^Broker\.Protocol\.Admin\..*(Operations|(?<!TopicRestore)Request)$
      type: Type
  # Members that every record, object or exception has.
  - exclude:
      uidRegex: \.(Equals|GetHashCode|ToString|Deconstruct|PrintMembers|EqualityContract|op_(Ine|E)quality)($|\()
      type: Member
  - exclude:
      uidRegex: ^System\.(Object|ValueType|Exception)$
      type: Type
