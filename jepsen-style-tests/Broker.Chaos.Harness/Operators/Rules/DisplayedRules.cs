using System.Text.Json;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>A queue's rules as <c>broker policy explain</c> shows them. A null limit is no limit.</summary>
internal sealed class DisplayedRules(IReadOnlyList<EffectiveSetting> settings)
{
    public const string Ttl = "message-ttl";
    public const string Expires = "expires";
    public const string Length = "max-length";
    public const string Bytes = "max-length-bytes";
    public const string Overflow = "overflow";
    public const string DeliveryLimit = "delivery-limit";
    public const string Window = "deduplication-window";
    public const string Exchange = "dead-letter-exchange";
    public const string RoutingKey = "dead-letter-routing-key";
    public const string Strategy = "dead-letter-strategy";
    public const string Topic = "dead-letter-topic";
    public const string DropHead = "drop-head";

    public bool LengthDrops => Text(Overflow) is null or DropHead;

    public bool BytesDrop => Text($"{Bytes}-{Overflow}") is { } own ? own == DropHead : LengthDrops;

    /// <summary>The number of messages beyond which the oldest are dropped.</summary>
    public long? DropsBeyond => CapacityOf(LengthDrops, BytesDrop);

    /// <summary>The number of messages beyond which new ones are refused.</summary>
    public long? RefusesBeyond => CapacityOf(!LengthDrops, !BytesDrop);

    /// <summary>Whether a message can leave although no consumer gets it.</summary>
    public bool RemovesUnread => (Limit(Ttl) ?? Limit(Expires) ?? DropsBeyond) is not null;

    /// <summary>A negative value is no limit, and so is the largest delivery limit.</summary>
    public static long? AsLimit(long? value) => value is >= 0 and < int.MaxValue - 1 ? value : null;

    /// <summary>Earlier releases show a TTL or window that a config has switched off as 0.</summary>
    public long? Limit(string name) => Find(name) is { Value.ValueKind: JsonValueKind.Number } setting
        && (name is not (Ttl or Window) || setting.Source != EffectiveSetting.Config || setting.Value.GetInt64() != 0)
            ? AsLimit(setting.Value.GetInt64())
            : null;

    public string? Text(string name) =>
        Find(name)?.Value is { ValueKind: JsonValueKind.String } text ? $"{text}" : null;

    public override string ToString() =>
        $"[{string.Join(", ", settings.Select(each => $"{each.Name}={each.Value} ({each.Source})"))}]";

    private EffectiveSetting? Find(string name) => settings.FirstOrDefault(each => each.Name == name);

    private long? CapacityOf(bool ofLength, bool ofBytes) =>
        new[] { ofLength ? Limit(Length) : null, ofBytes ? Limit(Bytes) / QueuedMessage.BodyBytes : null }.Min();
}
