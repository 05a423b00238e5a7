namespace Broker.Metadata;

/// <summary>What a topic requires of its keys, or of its values. The default requires nothing.</summary>
internal readonly record struct SchemaRule(SchemaValidation Validation, SubjectNameStrategy Strategy);
