using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Server.Partitions.Teams;

/// <summary>
/// Applies the byte limits of a topic's teams to one partition. It takes the limits from the current image, so a change
/// applies at once. Without a limit it takes no lock and allocates nothing.
/// </summary>
internal sealed class TeamGate(Partition partition, PartitionResources resources)
{
    private const long MinAllowance = 1 << 20;

    private static readonly TombstoneCheck OnlyTombstones = new();

    private volatile Limits? _limits;

    /// <summary>What tombstones and redrives may still add, or null if none were written at the limit.</summary>
    private long? _tombstoneBytesLeft, _redriveBytesLeft;

    private (Team Team, TeamCounter Used)[] Current
    {
        get
        {
            ClusterImage image = resources.Image();
            if (image.Teams.IsEmpty)
                return [];
            return (_limits is { } known && known.Source == image.Teams ? known : _limits = Find(image)).Teams;
        }
    }

    /// <summary>Whether one of the topic's teams uses 80% or more of its limit. Any thread.</summary>
    public bool IsNearLimit => Array.Exists(Current, static each => each.Used.Bytes >= each.Team.MaxBytes * 0.8);

    /// <summary>Classifies a client's validated batch, and reads it only at a limit. Any thread.</summary>
    public WriteKind KindOf(ReadOnlyMemory<byte> batch, in BatchRules rules) =>
        partition.Settings.Compacts && Array.Exists(Current, static each => each.Used.Bytes >= each.Team.MaxBytes)
        && RecordBatchValidator.Validate(batch, rules with { Content = OnlyTombstones, OpenCompressed = true }).IsValid
            ? WriteKind.Tombstones
            : WriteKind.Client;

    /// <summary>OWNER. Counts a batch that is about to be appended, or returns why it is refused.</summary>
    public string? Admit(int bytes, WriteKind kind)
    {
        (Team Team, TeamCounter Used)[] teams = Current;
        bool isExempt = kind switch
        {
            // Keys and headers take space too, so tombstones may only double the partition.
            WriteKind.Tombstones => Spend(ref _tombstoneBytesLeft, partition.SizeInBytes, bytes),

            // The same letters can be redriven repeatedly, and one pass copies at most what the team stores.
            WriteKind.Redrive =>
                Array.Find(teams, static each => each.Used.Bytes >= each.Team.MaxBytes).Used is { } full
                && Spend(ref _redriveBytesLeft, full.Bytes, bytes),
            _ => kind == WriteKind.Broker,
        };
        foreach ((Team team, TeamCounter used) in teams)
        {
            if (!isExempt && used.Bytes is var stored && stored >= team.MaxBytes)
            {
                used.CountRefusal();
                return $"Team '{team.Prefix}' stores {stored} bytes, and its limit is {team.MaxBytes}. Delete topics "
                    + "or records, lower their retention, or raise the limit with "
                    + $"`{Shell.Command($"broker team set {team.Prefix} --max-bytes SIZE")}`.";
            }
        }

        foreach ((_, TeamCounter used) in teams)
            used.Add(bytes);
        if (kind == WriteKind.Client)
            (_tombstoneBytesLeft, _redriveBytesLeft) = (null, null);
        return null;
    }

    private static bool Spend(ref long? remaining, long allowance, int bytes)
    {
        long left = remaining ?? Math.Max(MinAllowance, allowance);
        remaining = Math.Max(0, left - bytes);
        return left > 0;
    }

    private Limits Find(ClusterImage image) => new(
        image.Teams,
        [
            .. from team in image.TeamsOf(partition.Topic)
               where team.MaxBytes is not null
               select (team, resources.TeamBytes.Of(team)),
        ]);

    private sealed record Limits(ImmutableSortedDictionary<string, Team> Source, (Team, TeamCounter)[] Teams);

    private sealed class TombstoneCheck : IRecordCheck
    {
        public string? Check(in RecordView record) => record.HasValue ? "It has a value." : null;
    }
}
