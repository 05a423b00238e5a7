using System.Net;
using System.Text.Json.Nodes;
using Broker.Model;
using Broker.Server.Configuration;
using static Broker.Workflows.Deployment.Preparing.PreparedHost;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>Decides the ids, voters and settings of a cluster's hosts. It writes no file.</summary>
internal static class ClusterLayout
{
    private const string BindKey = "peer.bind";

    /// <summary>Applies a change to the hosts, of which a new cluster has none.</summary>
    /// <exception cref="UsageException">The change is invalid.</exception>
    public static void Apply(List<PreparedHost> hosts, ClusterChange change)
    {
        bool isNew = hosts.Count == 0;
        Validate(change, isNew);

        // A cluster keeps the names that it has.
        if (change.Hosts.SelectMany(host => host.All).Except(hosts.SelectMany(host => host.Names))
            .FirstOrDefault(name => !HostNames.SuitsJava(name)) is { } refused)
        {
            throw new UsageException($"Java clients refuse TLS connections to '{refused}'. Use an IP address, or a "
                + "name of letters, digits and hyphens in which no part begins or ends with a hyphen.");
        }

        if (change.Replaced is { } replaced)
            Replace(hosts, replaced, change.Hosts[0]);

        // Repeating the first command with a corrected name would leave the wrong one as a voter.
        ILookup<bool, PreparedHost> named = hosts.ToLookup(host => change.Hosts.Any(each => each.Name == host.Name));
        if (named.Contains(true) && named[false].FirstOrDefault() is { } omitted
            && change.Hosts.FirstOrDefault(each => !hosts.Exists(host => host.Name == each.Name)) is { } added)
        {
            throw new UsageException($"the cluster also has {omitted.Name}. To give its broker id to {added.Name}, "
                + $"name only that host, with --replace {omitted.Name}. To add hosts, name only the new ones.");
        }

        PreparedHost template = isNew ? Template(change) : hosts[0];
        if (change.Settings.TryGetValue(VotersKey, out JsonNode? list))
            hosts.ForEach(host => host.Settings.Set(VotersKey, list.DeepClone()));
        MetadataVoter[] voters = isNew ? [] : template.Voters;

        // Only the ids, because an interrupted replacement leaves different addresses.
        HashSet<BrokerId> ids = [.. voters.Select(voter => voter.Id)];
        if (hosts.Find(host => !ids.SetEquals(host.Voters.Select(voter => voter.Id))) is { } edited)
        {
            throw new UsageException($"{template.Name} and {edited.Name} list different voters. Give all bundles one "
                + $"list with --set {VotersKey}=ID@HOST:PORT,ID@HOST:PORT,…");
        }

        foreach (HostNames names in change.Hosts)
        {
            if (hosts.Find(host => host.Name == names.Name) is not { } known)
                hosts.Add(template.Copy(IdFor(names.Name, hosts, voters), names));
            else if (names.All.Length > 1)
                known.SetNames(names);
        }

        SetRacks(hosts, change.Racks);
        if (hosts.Find(host => hosts.Exists(other => other != host && other.Names.Contains(host.Name))) is { } shared)
            throw new UsageException($"{shared.Name} would name two hosts. Give each host its own first name.");
        if (hosts.Count > 1 && hosts.Find(host => IsLocal(host.Name)) is { } local)
            throw new UsageException($"other hosts cannot reach {local.Name}. Give each host's own name or address.");

        // A broker that lists only itself bootstraps another cluster after the loss of its disk. In a cluster that has
        // started, a longer list changes no voter.
        voters = isNew || (voters.Length == 1 && hosts.Count >= 3) ? ChooseVoters(hosts) : voters;
        foreach (PreparedHost host in hosts)
        {
            // A voter whose bundle was deleted keeps its entry.
            host.Settings.Set(VotersKey, voters.Select(voter =>
                $"{voter.Id}@{hosts.Find(each => each.Id == voter.Id.Value)?.Address ?? voter.Address}").ToJson());
            foreach ((string key, JsonNode value) in change.Settings.Where(each => each.Key != VotersKey))
                host.Settings.Set(key, value.DeepClone());
        }
    }

    private static void Validate(ClusterChange change, bool isNew)
    {
        if (change.Hosts.GroupBy(host => host.Name).FirstOrDefault(same => same.Count() > 1) is { Key: var twice })
            throw new UsageException($"{twice} is listed twice");
        if (isNew && (change.Renews || change.Replaced is not null || change.AuthorityStep is not null))
            throw new UsageException("the directory has no bundles. Name the one in which the cluster was prepared.");
        if (isNew && change.Hosts.Length is 0 or 2)
        {
            throw new UsageException("name a directory and then three or more hosts, separated by spaces. Fewer "
                + "tolerate no failure; for a test, one is enough.");
        }

        if (change.Replaced is not null && change.Hosts.Length != 1)
            throw new UsageException("with --replace OLD, name only the new host");
        foreach (string key in change.Settings.Keys)
        {
            if (key is IdKey or RackKey || IsAdvertised(key) || key == (isNew ? VotersKey : BindKey))
                throw new UsageException($"--set cannot change {key} on all hosts. Edit each host's bundle.");
        }
    }

    private static PreparedHost Template(ClusterChange change)
    {
        var settings = SettingsJson.Parse(Bundle.Config, Samples.SecuredConfig);
        string bind = change.Settings.GetValueOrDefault(BindKey)?.ToString() ?? settings[BindKey]!;
        settings.Set(AddressKey, HostAndPort.TryParse(bind, out _)
            ? bind
            : throw new UsageException($"{BindKey}: '{bind}' is not HOST:PORT"));
        settings.Set("http.api.enable", true);

        // Their default is the number of voters, up to three.
        foreach (string key in settings.Keys.ToList())
        {
            if (change.Hosts.Length == 1 && key.EndsWith("replication.factor", StringComparison.Ordinal))
                settings.Set(key, null);
        }

        return new PreparedHost(settings, null);
    }

    private static void Replace(List<PreparedHost> hosts, string old, HostNames next)
    {
        bool isKnown = hosts.Exists(host => host.Name == next.Name);
        if (hosts.Find(host => host.Name == old) is not { } replaced)
        {
            // An earlier run has replaced it.
            if (isKnown)
                return;
            throw new UsageException($"--replace {old}: the hosts are {string.Join(", ", hosts.Select(h => h.Name))}");
        }

        if (isKnown && old != next.Name)
            throw new UsageException($"{next.Name} already has a broker. Replace {old} with a new host.");
        if (replaced.Voters is [var only] && only.Id.Value == replaced.Id)
        {
            throw new UsageException($"{old} is the only metadata voter, so a new host would start an empty cluster. "
                + "Restore a backup with 'broker restore', or prepare a new cluster.");
        }

        replaced.MoveTo(next.All is [var same] && same == old ? new([.. next.All.Union(replaced.Names)]) : next);
    }

    private static int IdFor(string name, List<PreparedHost> hosts, MetadataVoter[] voters) =>
        voters.FirstOrDefault(voter => voter.Address.Host == name && !hosts.Exists(h => h.Id == voter.Id.Value))
            ?.Id.Value
        ?? hosts.Select(host => host.Id).Concat(voters.Select(voter => voter.Id.Value)).DefaultIfEmpty().Max() + 1;

    private static void SetRacks(List<PreparedHost> hosts, Dictionary<string, string> racks)
    {
        foreach ((string name, string rack) in racks)
        {
            PreparedHost host = hosts.Find(each => each.Name == name)
                ?? throw new UsageException($"--rack {name}={rack}: the cluster has no host {name}");
            host.Settings.Set(RackKey, rack);
        }

        if (hosts.Exists(host => host.Rack is not null) && hosts.Find(host => host.Rack is null) is { } without)
            throw new UsageException($"other hosts have a rack, so add --rack {without.Name}=RACK");
    }

    // One from each rack in turn, so that the loss of a rack takes as few as possible.
    private static MetadataVoter[] ChooseVoters(List<PreparedHost> hosts) =>
    [
        .. hosts.GroupBy(host => host.Rack).SelectMany(rack => rack.Index()).OrderBy(each => each.Index)
            .Take(hosts.Count >= 5 ? 5 : 3).Select(each => each.Item).OrderBy(host => host.Id)
            .Select(host => new MetadataVoter(new BrokerId(host.Id), host.Address)),
    ];

    private static bool IsLocal(string name) => name is "localhost" or "0.0.0.0" or "::"
        || (IPAddress.TryParse(name, out IPAddress? address) && IPAddress.IsLoopback(address));
}
