using System.Globalization;
using System.Text;

namespace Broker.Server.Queues.State;

/// <summary>
/// Tells a deduplicating queue, without a clock, whether a delayed message was published before another one arrived.
/// It is stored as a header with the three fields as text, separated by spaces.
/// </summary>
/// <param name="Source">The id of the delayed exchange's queue.</param>
/// <param name="Offset">The message's offset there.</param>
/// <param name="End">The end offset there, before the message was forwarded.</param>
internal readonly record struct DelayStamp(Guid Source, long Offset, long End)
{
    public const string Header = "amqp.delayed";

    public static DelayStamp? Parse(ReadOnlySpan<byte> value) =>
        Encoding.UTF8.GetString(value).Split(' ') is [var first, var second, var third]
        && Guid.TryParse(first, out Guid source) && long.TryParse(second, CultureInfo.InvariantCulture, out long offset)
        && long.TryParse(third, CultureInfo.InvariantCulture, out long end)
            ? new(source, offset, end)
            : null;

    public byte[] ToBytes() =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Source:N} {Offset} {End}"));
}
