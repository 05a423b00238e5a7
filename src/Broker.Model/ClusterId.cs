using System.Buffers.Binary;

namespace Broker.Model;

/// <summary>A cluster's identity, minted once by its first metadata leader.</summary>
internal readonly record struct ClusterId(Guid Value)
{
    // A recovery keeps this many bytes, and counts itself in the next two (docs/design/disaster-recovery.md).
    private const int RootBytes = 10;

    public static readonly ClusterId Empty = new(Guid.Empty);

    public bool IsEmpty => Value == Guid.Empty;

    /// <summary>Draws a new identity from the randomness that was handed in.</summary>
    public static ClusterId New(Random random) => new(RandomGuid.Next(random));

    /// <summary>Reads what <see cref="ToString"/> wrote.</summary>
    public static bool TryParse(string text, out ClusterId id)
    {
        bool parsed = KafkaUuid.TryParse(text, out Guid value);
        id = new ClusterId(value);
        return parsed;
    }

    /// <summary>The part of the id that stays the same when the cluster is recovered.</summary>
    public ClusterId Root()
    {
        byte[] bytes = Value.ToByteArray(bigEndian: true);
        bytes.AsSpan(RootBytes).Clear();
        return new(new Guid(bytes, bigEndian: true));
    }

    /// <summary>Whether this cluster has the root of another one, and has been recovered more often.</summary>
    public bool Supersedes(ClusterId earlier) =>
        !earlier.IsEmpty && Root() == earlier.Root() && unchecked((short)(Recoveries() - earlier.Recoveries())) > 0;

    /// <summary>22 characters of URL-safe base64, as Kafka prints its UUIDs.</summary>
    public override string ToString() => KafkaUuid.Format(Value);

    private short Recoveries() =>
        BinaryPrimitives.ReadInt16BigEndian(Value.ToByteArray(bigEndian: true).AsSpan(RootBytes));
}
