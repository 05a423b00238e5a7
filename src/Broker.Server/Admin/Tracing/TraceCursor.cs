using System.Globalization;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Services;

namespace Broker.Server.Admin.Tracing;

/// <summary>The position of a trace, which scans its sources in the order of their keys.</summary>
/// <param name="Offset">The next one to read; -1 before the partition's range is known.</param>
/// <param name="End">Exclusive. It stays fixed, so that a trace of a busy partition ends.</param>
internal sealed record TraceCursor(string Topic, TopicId Id, int Partition = 0, long Offset = -1, long End = -1)
{
    /// <exception cref="AdminException">The text is not a cursor.</exception>
    public static TraceCursor Parse(string? text) => string.IsNullOrEmpty(text) ? new("", default)
        : text.Split('/') is [var topic, var first, var second, var third, var fourth]
            && Guid.TryParse(first, out Guid id)
            && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && long.TryParse(third, CultureInfo.InvariantCulture, out long offset)
            && long.TryParse(fourth, CultureInfo.InvariantCulture, out long end)
            ? new(topic, new(id), partition, offset, end)
            : throw new AdminException(
                ErrorCode.InvalidRequest, "The cursor is invalid; use the 'next' of the previous page, unchanged.");

    /// <summary>This position if it is in the source, and otherwise the source's start.</summary>
    public TraceCursor In(TraceSource source) => source.Id == Id ? this : new(source.Key, source.Id);

    public TraceCursor NextPartition() => new(Topic, Id, Partition + 1);

    public override string ToString() =>
        FormattableString.Invariant($"{Topic}/{Id.Value:N}/{Partition}/{Offset}/{End}");
}
