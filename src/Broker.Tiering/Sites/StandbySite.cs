using System.Collections.Immutable;
using Broker.Model;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

/// <summary>A site that is not the active one, as its hosts report it. Pure.</summary>
/// <param name="Hosts">At least one.</param>
internal sealed record StandbySite(string Name, IReadOnlyList<HostReport> Hosts)
{
    public ImmutableArray<BrokerId> Brokers => Newest.Brokers;

    public ImmutableArray<BrokerId> Voters => Newest.Voters;

    /// <summary>Why a promotion could not form a cluster; null if it could.</summary>
    public string? FailoverProblem
    {
        get
        {
            HostReport? odd = Hosts.FirstOrDefault(each =>
                each.IsCurrent && !(each.Brokers.SequenceEqual(Brokers) && each.Voters.SequenceEqual(Voters)));
            if (odd is not null)
            {
                return $"brokers {Newest.Broker} and {odd.Broker} of site '{Name}' differ in metadata.voters or "
                    + "site.brokers; make them equal";
            }

            // Such a host would derive other logs and metadata from the same point.
            if (Hosts.FirstOrDefault(each => each is { IsCurrent: true, Profile: null }) is { } old)
                return $"broker {old.Broker} of site '{Name}' runs a release before 1.4.0; upgrade it";

            BrokerId[] absent = [.. Voters.Where(id => HostOf(id) is not { IsCurrent: true, Role: HostRole.Standby })];
            return 2 * absent.Length >= Voters.Length ? ProblemOf(absent[0]) : null;
        }
    }

    /// <summary>Why it could not take over at once and with all its brokers; null if it could.</summary>
    public string? SwitchProblem => FailoverProblem
        ?? Brokers.Union(Hosts.Where(each => each.IsCurrent).Select(each => each.Broker))
            .Select(broker => ProblemOf(broker)).FirstOrDefault(problem => problem is not null);

    /// <summary>Why no majority of the voters could form a quorum, although it runs; null if one could.</summary>
    public string? QuorumProblem
    {
        get
        {
            HostReport[] running = [.. Hosts.Where(each => each.IsCurrent && Voters.Contains(each.Broker))];
            return running.Length == 0
                || running.Any(host => 2 * running.Count(other => !Misses(host, other)) > Voters.Length)
                ? null
                : running.Select(each => ProblemOf(each.Broker)).FirstOrDefault(each => each is not null);
        }
    }

    /// <summary>Whether the only obstacle to a switch may be a first link test, which takes a few seconds.</summary>
    public bool IsTestingLinks => Hosts.All(each => each.Problem is null || !each.IsCurrent)
        && Hosts.Any(each => FindUntestedLink(each) is not null);

    /// <summary>The brokers that get replicas in a promotion, as far as they have described themselves.</summary>
    public IEnumerable<RestoreHost> Profiles => Hosts.Where(each => Brokers.Contains(each.Broker))
        .Select(each => each.Profile?.Host).OfType<RestoreHost>();

    private HostReport Newest => Hosts.MinBy(each => each.Silence)!;

    /// <summary>All sites except the given one that have reported, by name.</summary>
    public static StandbySite[] Among(IReadOnlyList<HostReport> reports, string? except) =>
    [
        .. from report in reports
           where report.Role != HostRole.Leader && report.Site != except
           group report by report.Site into site
           select new StandbySite(site.Key, [.. site]),
    ];

    public static string NotFound(string name, IReadOnlyList<StandbySite> known) =>
        $"no host of site '{name}' has reported to the store"
        + (known.Count > 0 ? $"; the standby sites are: {string.Join(", ", known.Select(each => each.Name))}" : "")
        + ". Start its brokers with site.name, site.standby=true and the same remote.storage.url";

    /// <summary>Why a running host is not ready; null if it is.</summary>
    public string? ProblemOf(HostReport host) => host.Problem ?? FindUntestedLink(host);

    private static bool Misses(HostReport from, HostReport to) => from.Broker != to.Broker
        && from.Profile is { PeerAddress.Length: > 0 } tester && to.Profile is { PeerAddress.Length: > 0 }
        && !tester.Reached.Contains(to.Broker);

    private HostReport? HostOf(BrokerId broker) => Hosts.FirstOrDefault(each => each.Broker == broker);

    private string? FindUntestedLink(HostReport host) =>
        host.IsCurrent && Hosts.FirstOrDefault(other => other.IsCurrent && Misses(host, other)) is { } other
            ? $"it has not tested its link to broker {other.Broker} yet"
            : null;

    private string? ProblemOf(BrokerId broker) => HostOf(broker) switch
    {
        null => $"broker {broker} of site '{Name}' has never reported; start it",
        { IsCurrent: false } => $"broker {broker} of site '{Name}' does not report to the store; start it",
        var host when ProblemOf(host) is { } problem =>
            $"broker {broker} of site '{Name}' is not ready: {problem.TrimEnd('.')}",
        _ => null,
    };
}
