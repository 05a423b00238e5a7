using System.Globalization;
using Broker.HttpApi.Pipeline;
using Broker.Model;

namespace Broker.HttpApi.Queues;

/// <summary>Identifies one delivery, so that any broker can forward its acknowledgement.</summary>
/// <param name="Member">Random for each receive, so a receipt cannot acknowledge a later delivery.</param>
internal readonly record struct Receipt(TopicId Topic, int Partition, long Offset, Guid Member)
{
    public static Receipt Parse(string text) => text.Split('.') is [var topic, var partition, var offset, var member]
        && TopicId.TryParse(topic, out TopicId id)
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
        && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long position)
        && Guid.TryParseExact(member, "N", out Guid holder)
            ? new Receipt(id, index, position, holder)
            : throw Inputs.Invalid("a receipt", text, "the receipt of a received record, unchanged");

    public override string ToString() => FormattableString.Invariant($"{Topic}.{Partition}.{Offset}.{Member:N}");
}
