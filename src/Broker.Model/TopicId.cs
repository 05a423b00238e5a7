namespace Broker.Model;

/// <summary>A topic's unique id (KIP-516). A topic that is deleted and created again gets a new one.</summary>
public readonly record struct TopicId(Guid Value)
{
    public static readonly TopicId Empty = new(Guid.Empty);

    public bool IsEmpty => Value == Guid.Empty;

    /// <summary>Generates an id from the given random source.</summary>
    public static TopicId New(Random random) => new(RandomGuid.Next(random));

    /// <summary>Parses the format of <see cref="ToString"/>. Returns false if the text is malformed.</summary>
    public static bool TryParse(string text, out TopicId id)
    {
        bool parsed = KafkaUuid.TryParse(text, out Guid value);
        id = new TopicId(value);
        return parsed;
    }

    /// <summary>22 characters of URL-safe base64, as Kafka prints its UUIDs.</summary>
    public override string ToString() => KafkaUuid.Format(Value);
}
