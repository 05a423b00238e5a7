using System.Globalization;
using Broker.HttpApi.Pipeline;
using Broker.Model;
using Broker.Server.Routing;

namespace Broker.HttpApi.Queues;

/// <summary>The text form of receipts. Each receive has its own holder, so none settles a later delivery.</summary>
internal static class Receipts
{
    public static Receipt Parse(string text) => text.Split('.') is [var topic, var partition, var offset, var member]
        && TopicId.TryParse(topic, out TopicId id)
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
        && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long position)
        && Guid.TryParseExact(member, "N", out Guid holder)
            ? new Receipt(id, index, position, holder)
            : throw Inputs.Invalid("a receipt", text, "the receipt of a received record, unchanged");

    public static string Format(Receipt receipt) =>
        FormattableString.Invariant($"{receipt.Topic}.{receipt.Partition}.{receipt.Offset}.{receipt.Holder:N}");
}
