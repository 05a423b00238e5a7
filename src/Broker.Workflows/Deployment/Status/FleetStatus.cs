using Broker.Model;
using Broker.Protocol.Admin.Health;

namespace Broker.Workflows.Deployment.Status;

internal enum BundleState
{
    /// <summary>The host was not observed, or there is no directory to compare it with.</summary>
    Unknown,

    /// <summary>The host was set up without a bundle, and no directory has one for it.</summary>
    None,
    Current,
    Outdated,
}

/// <param name="Outbound">The brokers to which it is not known to have a connection.</param>
/// <param name="Inbound">The brokers from which it is not known to have one.</param>
internal sealed record HostStatus(ObservedHost Observed, BundleState Bundle, BrokerId[] Outbound, BrokerId[] Inbound);

/// <summary>
/// Compares a cluster's hosts with their bundles, and lists what is left to do, which includes everything that could
/// not be observed. It reads nothing.
/// </summary>
internal sealed class FleetStatus
{
    /// <summary>The time from which health warns too.</summary>
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(14);

    private readonly List<string> _tasks = [];

    /// <param name="bundles">Null without the cluster's directory.</param>
    public FleetStatus(FleetObservation fleet, IReadOnlyList<PreparedBundle>? bundles, DateTimeOffset now)
    {
        _tasks.AddRange(fleet.Gaps);
        List<HostStatus> hosts = [];
        BrokerId[] responding = [.. fleet.Hosts.Where(host => host.Failure is null).Select(host => host.Id)];
        HashSet<(BrokerId, BrokerId)> up = [.. fleet.Links.Where(each => each.IsUp).Select(e => (e.From, e.To))];
        foreach (ObservedHost host in fleet.Hosts.OrderBy(host => host.Id))
        {
            BrokerId[] others = [.. fleet.Hosts.Select(each => each.Id).Except([host.Id]).Order()];
            BrokerId[] outbound = [.. others.Where(other => !up.Contains((host.Id, other)))];
            BrokerId[] inbound = [.. others.Where(other => !up.Contains((other, host.Id)))];
            hosts.Add(new(host, CheckHost(host, bundles, now), outbound, inbound));
            if (host.Failure is null && inbound.Intersect(responding).ToArray() is [_, ..] blocked)
            {
                Add(host, $"it has no connection from broker {string.Join(", ", blocked)}. Open its peer port, and "
                    + "check that its name resolves there; 'broker cluster health' shows the error");
            }
        }

        foreach (PreparedBundle bundle in bundles ?? [])
        {
            if (bundle.IsRemoved || fleet.Hosts.Any(host => host.Id == bundle.Id))
                continue;

            ObservedHost absent = new(bundle.Id, bundle.Host, "it has not joined the cluster");
            hosts.Add(new(absent, BundleState.Unknown, [], []));
            Add(absent, $"{absent.Failure}. Install {bundle.Path} there. If the broker was removed for good, run: "
                + $"touch {Shell.Quote($"{bundle.Path}/{PreparedBundle.RemovedFile}")}");
        }

        if (fleet.Hosts.Select(host => host.Release).OfType<string>().Distinct().ToArray() is [_, _, ..] releases)
            _tasks.Add($"the brokers run different releases ({string.Join(", ", releases)}). Finish the upgrade");
        if (bundles is null && fleet.Hosts.Any(host => host.Report?.Bundle is not null))
            _tasks.Add("the bundles were not compared. Name the cluster's directory: broker deploy status DIRECTORY");
        Hosts = [.. hosts.OrderBy(host => host.Observed.Id)];
    }

    /// <summary>Ordered by id.</summary>
    public IReadOnlyList<HostStatus> Hosts { get; }

    /// <summary>Each has a cause and a remedy. Empty if nothing is left to do.</summary>
    public IReadOnlyList<string> Tasks => _tasks;

    private BundleState CheckHost(ObservedHost host, IReadOnlyList<PreparedBundle>? bundles, DateTimeOffset now)
    {
        if (host.Report is not { } report)
        {
            Add(host, host.Failure is null
                ? $"release {host.Release} does not report its files. Upgrade it"
                : $"it could not be observed: {host.Failure}. Start it, or unregister it if it is gone for good");
            return BundleState.Unknown;
        }

        BundleState state = bundles is null
            ? report.Bundle is null ? BundleState.None : BundleState.Unknown
            : CheckBundle(host, report.Bundle, bundles.FirstOrDefault(bundle => bundle.Id == host.Id));
        _tasks.AddRange(report.Obstacles);
        if (report.Changes.Count > 0)
            Add(host, $"it needs a restart for {string.Join(", ", report.Changes)}. Use 'broker deploy restart'");
        if (report.CertificateExpiry is { } expiry && expiry - now < ExpiryNotice)
            Add(host, $"its certificate or CA {(expiry > now ? "expires" : "expired")} at {expiry:u}. Renew it");
        return state;
    }

    private BundleState CheckBundle(ObservedHost host, InstalledBundle? installed, PreparedBundle? prepared)
    {
        string? task = (installed, prepared) switch
        {
            (_, null) => "the directory has no bundle for it. Use this cluster's current directory, or add the host "
                + "with 'broker deploy prepare'",
            (_, { Stamp: null }) => $"{prepared.Path} was edited. Run 'broker deploy prepare', and install the bundle",
            (null, _) => $"it has no bundle. Install {prepared.Path} there",
            _ when installed.Deployment != prepared.Stamp.Deployment =>
                $"its bundle is of another cluster than {prepared.Path}. Check the directory and the profile",
            _ when installed.Revision > prepared.Stamp.Revision =>
                $"its bundle is newer than {prepared.Path}. Use the cluster's current directory",
            _ when installed.Digest != prepared.Stamp.Digest =>
                $"its bundle is outdated. Install {prepared.Path} there",
            _ => null,
        };
        if (task is not null)
            Add(host, task);
        return task is null ? BundleState.Current
            : prepared is not null ? BundleState.Outdated
            : installed is null ? BundleState.None : BundleState.Unknown;
    }

    private void Add(ObservedHost host, string task) => _tasks.Add($"broker {host.Id} on {host.Host}: {task}");
}
