namespace Broker.Client.SchemaRegistry;

/// <summary>How a serde names the subject that it writes with. The names are Confluent's.</summary>
public enum SubjectNameStrategy
{
    /// <summary><c>TOPIC-key</c> or <c>TOPIC-value</c>: a topic has one type.</summary>
    Topic,

    /// <summary>The full name of the Avro type or Protobuf message, or the title of the JSON schema.</summary>
    Record,

    /// <summary>The topic, a hyphen, and the name of <see cref="Record"/>.</summary>
    TopicRecord,
}
