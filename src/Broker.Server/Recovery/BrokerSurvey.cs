using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>The inventories of all brokers that respond, and whether they allow a recovery. Pure.</summary>
internal sealed class BrokerSurvey
{
    private readonly SurvivorReport _own;
    private readonly IReadOnlyDictionary<BrokerId, string> _failures;

    /// <param name="reports">Includes that of the broker whose configuration the command has.</param>
    /// <param name="failures">Why the call to a broker's address failed.</param>
    public BrokerSurvey(
        BrokerId self, IEnumerable<SurvivorReport> reports, IReadOnlyDictionary<BrokerId, string> failures)
    {
        SurvivorReport[] all = [.. reports.OrderBy(each => each.Broker)];
        (_own, _failures) = (all.Single(each => each.Broker == self), failures);
        Reports = [.. all.Where(each => each.HasData)];
        Survivors = [.. Reports.Select(each => each.Broker)];
        Empty = [.. all.Select(each => each.Broker).Except(Survivors)];
        Silent = [.. Reports.SelectMany(each => each.Known).Except([.. Survivors, .. Empty]).Order()];
    }

    /// <summary>Those of the survivors.</summary>
    public ImmutableArray<SurvivorReport> Reports { get; }

    /// <summary>The brokers that respond with data. Like all lists here, it is ascending.</summary>
    public ImmutableArray<BrokerId> Survivors { get; }

    /// <summary>The brokers that respond with an empty data directory.</summary>
    public ImmutableArray<BrokerId> Empty { get; }

    /// <summary>The brokers that a survivor knows, and that do not respond.</summary>
    public ImmutableArray<BrokerId> Silent { get; }

    /// <summary>The recovery of these survivors.</summary>
    public RecoveryRequest Request => new(ClusterLineage.Successor(_own.State.Cluster, Survivors), Survivors);

    /// <summary>The recovery that its survivors are finishing without further orders; null if there is none.</summary>
    public RecoveryRequest? Finishing => Completed is null && ReachedByAll(RecoveryStage.Confirmed) is { } request
        && Reports.Any(each => each.State.HasReached(RecoveryStage.Applying, request)) ? request : null;

    /// <summary>The recovery that made this cluster, if all of its survivors respond; otherwise null.</summary>
    public RecoveryRequest? Completed => ReachedByAll(RecoveryStage.Completed);

    /// <summary>Whether some survivor sees leaders for the metadata and for every partition.</summary>
    public bool Serves => Reports.Any(each => each.Obstacle is null);

    /// <summary>Whether the survivors are a majority of the metadata voters, and of every partition's.</summary>
    public bool HasMajorities => MetadataChoice.Of(Reports.Select(each => each.Inventory!)).Metadata is var metadata
        && IsMajority(metadata.Voters)
        && metadata.Image.Topics.Values.SelectMany(topic => topic.Partitions).All(each => IsMajority(each.Original));

    public bool AnyIs(RecoveryStage stage) => Reports.Any(each => each.State.Stage == stage);

    /// <summary>Why another survey may soon have a different result; null if there is no such reason.</summary>
    public string? UnsettledFor(BrokerRoll roll)
    {
        foreach (BrokerId broker in Silent)
        {
            if (Reports.FirstOrDefault(each => each.Connected.Contains(broker)) is { } witness)
            {
                return $"broker {broker} is connected to broker {witness.Broker}, so it is still running, but it does "
                    + $"not respond to this host ({FailureOf(broker)})";
            }

            if (!roll.IsLost(broker) && Reports.Any(each =>
                each.State.Stage != RecoveryStage.Completed && each.State.Request?.Survivors.Contains(broker) == true))
            {
                return $"broker {broker} is a survivor of the recovery in progress, but does not respond "
                    + $"({FailureOf(broker)}). Start it, or name it in --lost";
            }
        }

        return null;
    }

    /// <summary>Throws unless every known broker is a survivor, is empty, or is named as lost.</summary>
    /// <exception cref="ArgumentException">The roll names an unknown broker.</exception>
    /// <exception cref="RefusedByClusterException">The roll contradicts the responses, or is incomplete.</exception>
    public void Validate(BrokerRoll roll)
    {
        ImmutableArray<BrokerId> known = [.. Survivors.Concat(Empty).Concat(Silent).Order()];
        if (roll.Lost.Concat(roll.Survivors ?? []).Except(known).ToArray() is [var unknown, ..])
            throw new ArgumentException($"Broker {unknown} is unknown; the known brokers are {Join(known)}.");

        if (Reports.FirstOrDefault(each => each.State.Stage == RecoveryStage.Applying) is { } applying)
        {
            throw Refusal($"broker {applying.Broker} has partly applied an earlier recovery. Start it to complete "
                + "that, and repeat the command.");
        }

        if (Reports.Where(each => each.State.Cluster != _own.State.Cluster).ToArray() is [_, ..] others)
        {
            throw Refusal("these brokers belong to another recovery of this cluster: "
                + $"{Join(others.Select(each => each.Broker))}. Keep all data directories, and see "
                + "`broker runbook recoveries-differ`.");
        }

        if (Survivors.Where(roll.IsLost).ToArray() is [_, ..] running)
        {
            throw Refusal($"these brokers are still running with their data: {Join(running)}. They are survivors, so "
                + "do not name them as lost.");
        }

        if (Empty.Intersect(roll.Survivors ?? []).ToArray() is [_, ..] empty)
            throw Refusal($"these brokers have empty data directories: {Join(empty)}. Remove them from --survivors.");

        if (Silent.Where(broker => !roll.IsLost(broker)).ToArray() is [_, ..] missing)
        {
            throw Refusal("it cannot account for "
                + string.Join("; ", missing.Select(broker => $"broker {broker} ({FailureOf(broker)})"))
                + ". Start every broker that still has its data, and then run this command on one of them. To give up "
                + $"the data of all that do not respond, pass --lost {string.Join(',', Silent)}"
                + (roll.Survivors is null ? "." : " in place of --survivors."));
        }
    }

    /// <param name="cause">Completes "because".</param>
    public RefusedByClusterException Refusal(string cause) => new(
        $"The recovery was refused, because {cause}" + (AnyIs(RecoveryStage.Frozen)
            ? " An earlier command has frozen survivors; to make them serve again, run 'broker recover --cancel'."
            : ""));

    private static string Join(IEnumerable<BrokerId> brokers) => string.Join(", ", brokers);

    private string FailureOf(BrokerId broker) => _failures.GetValueOrDefault(broker, "its address is unknown");

    private bool IsMajority(ImmutableArray<BrokerId> voters) => 2 * voters.Count(Survivors.Contains) > voters.Length;

    private RecoveryRequest? ReachedByAll(RecoveryStage stage) => _own.State.Request is { } request
        && request.Survivors.All(id => Reports.Any(each => each.Broker == id && each.State.HasReached(stage, request)))
            ? request
            : null;
}
