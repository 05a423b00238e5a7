using System.Globalization;

namespace Broker.Chaos.Network;

/// <summary>The traffic that a <see cref="LinkFault"/> has affected. A proxy sees no packets.</summary>
internal readonly record struct LinkCounts(long Packets = 0, long Connections = 0, long Bytes = 0)
{
    public static LinkCounts operator +(LinkCounts one, LinkCounts other) =>
        new(one.Packets + other.Packets, one.Connections + other.Connections, one.Bytes + other.Bytes);

    public static LinkCounts operator -(LinkCounts now, LinkCounts before) =>
        new(now.Packets - before.Packets, now.Connections - before.Connections, now.Bytes - before.Bytes);

    /// <summary>Such as "peer traffic was blocked: 2 connections, 96 bytes"; null if nothing was affected.</summary>
    public string? Describe(string what)
    {
        (long Count, string Unit)[] all = [(Packets, "packet"), (Connections, "connection"), (Bytes, "byte")];
        IEnumerable<string> parts =
            from each in all
            where each.Count > 0
            select string.Create(
                CultureInfo.InvariantCulture, $"{each.Count:N0} {each.Unit}{(each.Count == 1 ? "" : "s")}");
        return this == default ? null : $"{what}: {string.Join(", ", parts)}";
    }
}
