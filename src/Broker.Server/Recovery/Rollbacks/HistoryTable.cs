using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Recovery.Rollbacks;

/// <summary>The newest history that a broker knows of each data directory of a cluster, including its own.</summary>
/// <remarks>
/// The stored and the peer format, little-endian: the cluster id, the flag and the number of histories; for each the
/// broker, incarnation, index, count and number of runs; for each run its id and steps. If there are forks, their
/// number and histories follow. Further bytes are ignored.
/// </remarks>
internal sealed record HistoryTable(ClusterId Cluster, ImmutableSortedDictionary<BrokerId, DirectoryHistory> Brokers)
{
    public const int MaxForks = 4;

    public static readonly HistoryTable Empty =
        new(ClusterId.Empty, ImmutableSortedDictionary<BrokerId, DirectoryHistory>.Empty);

    private const int HeaderBytes = 21;
    private const int HistoryBytes = 21;
    private const int RunBytes = 8;

    /// <summary>The broker gave up its votes after a rollback, and has not served since.</summary>
    public bool WasRolledBack { get; init; }

    /// <summary>This side's history of each broker that has diverged. It outlasts that broker's incarnation.</summary>
    public ImmutableSortedDictionary<BrokerId, DirectoryHistory> Forks { get; init; } =
        ImmutableSortedDictionary<BrokerId, DirectoryHistory>.Empty;

    public HistoryTable With(BrokerId broker, DirectoryHistory history) =>
        this with { Brokers = Brokers.SetItem(broker, history) };

    /// <summary>Fits the table into a handshake by shortening, and then omitting, third brokers' histories.</summary>
    public HistoryTable Between(BrokerId self, BrokerId peer)
    {
        int spare = IPeerHistory.MaxBytes - HeaderBytes - (Forks.IsEmpty ? 0 : sizeof(int))
            - ((2 + Forks.Count) * (HistoryBytes + (DirectoryHistory.MaxRuns * RunBytes)));
        BrokerId[] others = [.. Brokers.Keys.Where(broker => broker != self && broker != peer)];
        int kept = Math.Min(others.Length, spare / (HistoryBytes + RunBytes));
        int runs = ((spare / Math.Max(kept, 1)) - HistoryBytes) / RunBytes;
        return others[..kept].Where(broker => Brokers[broker].Runs.Length > runs).Aggregate(
            this with { Brokers = Brokers.RemoveRange(others[kept..]) },
            (table, id) => table.With(id, Brokers[id] with { Runs = [.. Brokers[id].Runs.TakeLast(runs)] }));
    }

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Cluster.Value.ToByteArray());
        writer.Write(WasRolledBack);
        WriteHistories(writer, Brokers);
        if (!Forks.IsEmpty)
            WriteHistories(writer, Forks);

        return bytes.ToArray();
    }

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static HistoryTable? Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderBytes)
            return bytes.IsEmpty ? Empty : null;

        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        HistoryTable table =
            Empty with { Cluster = new(new Guid(reader.ReadBytes(16))), WasRolledBack = reader.ReadBoolean() };
        try
        {
            return ReadHistories(reader) is { } brokers
                && (reader.BaseStream.Position < bytes.Length ? ReadHistories(reader) : Empty.Forks) is { } forks
                && forks.Count <= MaxForks
                ? table with { Brokers = brokers, Forks = forks }
                : null;
        }
        catch (EndOfStreamException)
        {
            return null;
        }
    }

    private static void WriteHistories(
        BinaryWriter writer, ImmutableSortedDictionary<BrokerId, DirectoryHistory> histories)
    {
        writer.Write(histories.Count);
        foreach ((BrokerId broker, DirectoryHistory history) in histories)
        {
            writer.Write(broker.Value);
            writer.Write(history.Incarnation);
            writer.Write(history.Since);
            writer.Write(history.Count);
            writer.Write((byte)history.Runs.Length);
            foreach (DirectoryRun run in history.Runs)
            {
                writer.Write(run.Id);
                writer.Write(run.Steps);
            }
        }
    }

    private static ImmutableSortedDictionary<BrokerId, DirectoryHistory>? ReadHistories(BinaryReader reader)
    {
        ImmutableSortedDictionary<BrokerId, DirectoryHistory> histories = Empty.Brokers;
        for (int left = reader.ReadInt32(); left > 0; left--)
        {
            var broker = new BrokerId(reader.ReadInt32());
            (uint incarnation, long since) = (reader.ReadUInt32(), reader.ReadInt64());
            (int count, int length) = (reader.ReadInt32(), reader.ReadByte());
            if (length == 0 || length > Math.Min(count, DirectoryHistory.MaxRuns))
                return null;

            var runs = new DirectoryRun[length];
            for (int i = 0; i < length; i++)
                runs[i] = new(reader.ReadUInt32(), reader.ReadUInt32());
            histories = histories.SetItem(broker, new(incarnation, since, count, [.. runs]));
        }

        return histories;
    }
}
