using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>The secret with which brokers sign the messages whose user-id they have validated.</summary>
/// <param name="Secret">Hexadecimal.</param>
[MessagePackObject]
internal sealed record MessageKeyCreated([property: Key(0)] string Secret) : TopologyRecord
{
    /// <summary>Omits the secret.</summary>
    public override string ToString() => nameof(MessageKeyCreated);
}
