using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

/// <summary>
/// Tests a standby host's links to the other hosts of its site, its listeners and its certificates. It has its own
/// loop, because a test may take longer than a report stays current. The properties are thread-safe.
/// </summary>
internal sealed class StandbyChecks(BrokerOptions options, HostProbe probe, TimeProvider time)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>While all tests pass.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(6);

    private readonly HostProfile _own = HostProfile.Of(options);
    private volatile Results _results = new([], [], null, null);

    public HostProfile Profile => _own with
    {
        PeerAddress = probe.Address ?? "",
        Reached = [.. _results.Reached],
        ListenerProblem = _results.ListenerProblem ?? "",
    };

    /// <summary>The hosts of this site as they have last reported, and this one.</summary>
    public IEnumerable<RestoreHost> Hosts => _results.Others.Append(_own.Host);

    /// <summary>A host that has stopped is no problem of this one: its own report shows it.</summary>
    public string? LinkProblem => _results.LinkProblem;

    /// <summary>Clients evidently accept the kinds of problem that the active site's certificates have too.</summary>
    public string? FindCertificateProblem(HostProfile? active) => probe.CertificateProblems
        .Where(each => each.Kind == "dates" || active?.CertificateDefects.Contains(each.Kind) == false)
        .Select(each => each.Text).FirstOrDefault();

    public async Task RunAsync(HostReports reports, CancellationToken stop)
    {
        for (int failures = 0; ;)
        {
            bool isComplete = false;
            try
            {
                isComplete = probe.Address is not null && await TestAsync(reports, stop);
            }
            catch (IOException)
            {
                // The host's report has the store's failures.
            }

            failures = isComplete || probe.Address is null ? 0 : Math.Min(failures + 1, 4);
            await Task.Delay(isComplete ? Interval : RetryInterval * Math.Max(1, failures), time, stop);
        }
    }

    /// <summary>True if every broker of the site was reached.</summary>
    private async Task<bool> TestAsync(HostReports reports, CancellationToken stop)
    {
        BrokerId[] brokers = [.. options.MetadataVoters.Select(each => each.Id).Union(options.Site.Brokers)];
        HostReport[] others = [.. (await reports.ReadSiteAsync(options.Site.Name!, stop))
            .Where(each => each.Broker != options.Id && each.Profile is not null)];

        // Every command would wait for the report of a host that was removed.
        foreach (HostReport removed in others.Where(each => !each.IsCurrent && !brokers.Contains(each.Broker)))
            await reports.DeleteAsync(removed, stop);
        Task<string?> listeners = probe.TestListenersAsync(stop);
        (HostReport Host, Task<string?> Failure)[] tests =
        [
            .. from other in others
               where other.IsCurrent && other.Profile!.PeerAddress.Length > 0
               select (other, TestLinkAsync(other, stop)),
        ];
        List<BrokerId> reached = [];
        string? problem = null;
        foreach ((HostReport other, Task<string?> test) in tests)
        {
            if (await test is not { } failure)
                reached.Add(other.Broker);
            else if (other.HasChanged)
                problem ??= $"it cannot connect to broker {other.Broker}: {failure}";
        }

        _results = new([.. others.Select(each => each.Profile!.Host)], reached, problem, await listeners);
        return problem is null && brokers.All(broker => broker == options.Id || reached.Contains(broker));
    }

    private async Task<string?> TestLinkAsync(HostReport other, CancellationToken stop) =>
        options.MetadataVoters.Where(each => each.Id == other.Broker).ToArray() is [var voter]
            ? await probe.TestLinkAsync(other.Broker, voter.Address, stop)
        : HostAndPort.TryParse(other.Profile!.PeerAddress, out HostAndPort advertised)
            ? await probe.TestLinkAsync(other.Broker, advertised, stop)
        : $"'{other.Profile.PeerAddress}' is no address";

    private sealed record Results(
        RestoreHost[] Others, IReadOnlyList<BrokerId> Reached, string? LinkProblem, string? ListenerProblem);
}
