namespace Broker.Metadata;

/// <summary>How the subject of a record's key or value is named.</summary>
internal enum SubjectNameStrategy
{
    /// <summary><c>TOPIC-key</c> or <c>TOPIC-value</c>.</summary>
    TopicName,

    /// <summary>The full name of the record's type.</summary>
    RecordName,

    /// <summary><c>TOPIC-TYPE</c>.</summary>
    TopicRecordName,
}
