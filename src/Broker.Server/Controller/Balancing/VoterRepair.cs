using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Balancing;

/// <summary>
/// On the metadata leader, replaces a voter that has been down for too long, and later restores the voters' rack
/// spread. It also adds voters up to three, even if the balancer is disabled. A new leader starts the delays again.
/// </summary>
internal sealed class VoterRepair(
    DecisionQueue decisions,
    IMetadataLog log,
    IMetadataVoters quorum,
    DiskLevels disks,
    Func<ClusterImage, BalancerOptions> options,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly long _epoch = time.GetTimestamp();
    private readonly HashSet<BrokerId> _refused = [];
    private Dictionary<BrokerId, (Presence Presence, TimeSpan Since)> _seen = [];
    private volatile string? _obstacle;
    private long _term = -1;
    private long _changes;

    /// <summary>Why a voter cannot be replaced, with the remedy. Any thread.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>The broker that <see cref="Obstacle"/> is about.</summary>
    public BrokerId Blocker { get; private set; }

    /// <summary>The voters that this broker has removed. Any thread.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(_obstacle is null ? Tick : RetryDelay, SharedTick.Of(time), cancellation);
            _obstacle = decisions.Leads ? await RepairAsync(cancellation) : null;
        }
    }

    /// <summary>Returns the obstacle, if any.</summary>
    private async Task<string?> RepairAsync(CancellationToken cancellation)
    {
        ClusterImage image = log.Image;
        BalancerOptions settings = options(image);
        BrokerId[] voters = [.. quorum.Voters];
        TimeSpan now = time.GetElapsedTime(_epoch);
        Observe(image, voters, now);
        if (settings.IsPaused || (voters.Length >= DefaultReplication.SafeFactor && !settings.IsOn(image)))
            return null;

        bool IsSettled(BrokerId broker) => now - _seen[broker].Since >= settings.VoterDelay;

        IReadOnlySet<BrokerId> crowded = disks.Crowded(image);
        BrokerId[] lost =
            [.. voters.Where(each => !image.IsAlive(each) && !image.IsInMaintenance(each) && IsSettled(each))];
        BrokerId[] observers = [.. image.Brokers.Keys.Except(voters)
            .Where(broker => image.IsAlive(broker) && !image.IsDraining(broker) && !image.IsInMaintenance(broker))];
        if (observers.Except(_refused).Count() < Math.Max(1, DefaultReplication.SafeFactor - voters.Length))
            _refused.Clear();
        BrokerId[] candidates =
            [.. observers.Except(_refused).OrderBy(crowded.Contains).ThenByDescending(IsSettled)];

        // The delay leaves time for a manual change of the voters, which passes through fewer than three.
        if (voters.Length < DefaultReplication.SafeFactor)
        {
            bool IsStable(BrokerId broker) => now - _seen[broker].Since >= settings.Delay;
            BrokerId[] stable = voters.All(IsStable) ? [.. candidates.Where(IsStable)] : [];
            if (VoterPlanner.Additions(image, voters, stable).ToArray() is [_, ..] additions)
                return await AddAsync(additions, cancellation);
        }

        return settings.IsOn(image)
            && VoterPlanner.Next(image, voters, lost, candidates, voters.Concat(observers).All(IsSettled)) is { } next
            ? await ReplaceAsync(next, cancellation)
            : null;
    }

    /// <summary>Returns the obstacle, if any.</summary>
    private async Task<string?> AddAsync(BrokerId[] brokers, CancellationToken cancellation)
    {
        foreach (BrokerId broker in brokers)
        {
            VoterOutcome outcome = await quorum.AddAsync(broker, ChangeTimeout, cancellation);
            if (outcome.Status is not (VoterStatus.Done or VoterStatus.AlreadyVotes))
            {
                _refused.Add(broker);
                Blocker = broker;
                BalancerLog.VoterNotAdded(logger, broker, outcome.Message);
                return $"Broker {broker} could not be added as a metadata voter: {outcome.Message}.";
            }

            BalancerLog.QuorumGrown(logger, broker);
        }

        return null;
    }

    // A voter that has never registered is down too.
    private void Observe(ClusterImage image, BrokerId[] voters, TimeSpan now)
    {
        if (log.Leadership.Term != _term)
            (_term, _seen) = (log.Leadership.Term, []);
        _seen = image.Brokers.Keys.Union(voters).ToDictionary(broker => broker, broker =>
        {
            var presence = new Presence(
                image.Brokers.GetValueOrDefault(broker)?.Process, image.IsAlive(broker), voters.Contains(broker));
            return _seen.TryGetValue(broker, out var last) && last.Presence == presence ? last : (presence, now);
        });
    }

    /// <summary>Returns the obstacle, if any.</summary>
    private async Task<string?> ReplaceAsync(VoterReplacement replacement, CancellationToken cancellation)
    {
        (BrokerId old, BrokerId? next, bool isStuck, string cause) = replacement;
        Blocker = old;
        if (isStuck)
            return $"Metadata voter {old} {cause}, and no observer can replace it. Restart it or add a broker.";

        if (next is { } added)
        {
            VoterOutcome addition = await quorum.AddAsync(added, ChangeTimeout, cancellation);
            if (addition.Status is not (VoterStatus.Done or VoterStatus.AlreadyVotes))
            {
                _refused.Add(added);
                return $"Metadata voter {old} {cause}, and broker {added} could not replace it: {addition.Message}.";
            }

            BalancerLog.VoterAdded(logger, added, old);
        }

        VoterOutcome removal = await quorum.RemoveAsync(old, ChangeTimeout, cancellation);
        if (removal.Status is not (VoterStatus.Done or VoterStatus.NoVoter))
            return $"Metadata voter {old} {cause}, and could not be removed: {removal.Message}.";

        Interlocked.Increment(ref _changes);
        BalancerLog.VoterRemoved(logger, old, cause);
        return null;
    }

    private readonly record struct Presence(ProcessIncarnation? Process, bool IsAlive, bool IsVoter);
}
