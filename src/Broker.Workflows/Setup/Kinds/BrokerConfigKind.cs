using System.Collections.Immutable;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>Dynamic broker configs: the cluster-wide ones, or those of single brokers.</summary>
internal sealed class BrokerConfigKind(bool ofAllBrokers)
    : ResourceKind(ofAllBrokers ? "cluster" : "brokers", ofAllBrokers ? "cluster configs" : "configs of broker")
{
    private const string Id = "id";

    public override Field[] Fields { get; } =
        ofAllBrokers ? [] : [new(Id, FieldType.Count(0), "The broker's id.", FieldRole.Name)];

    public override ConfigCatalog Configs => ConfigCatalog.Dynamic;

    public override bool IsSingle => Fields is [];

    public override bool IsClusterWide => true;

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        IsSingle ? [await ReadDefaultsAsync(cluster)] : await ReadBrokersAsync(cluster);

    public override IEnumerable<Resource> ToEntries(Resource[] resources) =>
        resources.Select(each => each.WithPresets());

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        foreach (Change change in changes.Where(each => each.Current is null))
            change.Error = "no running broker has this id; start it, or remove the entry";
        await plan.Cluster.Configs.AlterAsync(ConfigResourceType.Broker, changes, _ => true, validateOnly: true);
        Comparison.SplitRestrictions(changes, each => each.Loss is not null);
    }

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) =>
        plan.Cluster.Configs.AlterAsync(ConfigResourceType.Broker, changes, _ => true, validateOnly: false);

    protected override ProposedChange? Propose(Change change) => ProposeConfigs(ProposedChange.Broker, change);

    private async Task<Resource> ReadDefaultsAsync(ClusterState cluster)
    {
        ConfigSet shared = (await cluster.Configs.DescribeAsync(ConfigResourceType.Broker, [""]))[""];
        ConfigSet configured = (await cluster.Configs.DescribeAsync((await cluster.BrokersAsync())[0])).Static;
        Resource defaults = shared.AddTo(new(""), Configs);
        foreach ((string name, string value) in configured.Inherited)
            defaults.Inherited[name] = value;

        // No broker's file can lower a held value, so a setup file that declares it changes nothing here.
        Dictionary<string, string> held = [];
        foreach ((string key, string value) in await ReadHeldAsync(cluster, shared, configured))
        {
            if (ConfigCatalog.IsOperational(key) || SettingAlias.NamesOf(key).Any(shared.Own.ContainsKey))
                continue;
            if (Configs.Find(key)?.Type.Parse(value) is { } valid)
                (defaults.Inherited[key], held[key]) = (valid, valid);
            else
                defaults.Remarks.Add($"{key}={value} is not exported: set it in the files of another cluster");
        }

        // Later topics would silently keep less in a cluster with other settings.
        defaults.Remarks.AddRange(
            from each in configured.Own
            where each.Key.Split('.') is ["log", "retention" or "cleanup", _] && each.Value is not null
                && !held.Keys.SelectMany(SettingAlias.NamesOf).Contains(each.Key)
            select $"the static setting {each.Key}={each.Value} is not exported, but new topics inherit it");
        return defaults with { Presets = held.ToImmutableDictionary() };
    }

    /// <summary>The values by which the cluster keeps more than the defaults do. Apache Kafka holds none.</summary>
    /// <param name="first">The static settings of the first broker.</param>
    private static async Task<Dictionary<string, string>> ReadHeldAsync(
        ClusterState cluster, ConfigSet shared, ConfigSet first)
    {
        if (!first.Inherited.ContainsKey(KeptValues.Config))
            return [];
        List<Dictionary<string, string>> files = [first.Inherited];
        foreach (BrokerDescription broker in (await cluster.BrokersAsync()).Skip(1))
            files.Add((await cluster.Configs.DescribeAsync(broker)).Static.Inherited);
        return DynamicSettings.KeepingMoreThanDefaults(
            files, KeptValues.Parse(shared.Own.GetValueOrDefault(KeptValues.Config) ?? ""));
    }

    private async Task<List<Resource>> ReadBrokersAsync(ClusterState cluster)
    {
        List<Resource> found = [];
        BrokerDescription[] running = await cluster.BrokersAsync();
        foreach (BrokerDescription broker in running)
        {
            Resource own = (await cluster.Configs.DescribeAsync(broker)).Dynamic.AddTo(new($"{broker.Id}"), Configs);
            foreach (string key in own.Values.Keys.Where(each => DynamicSettings.Find(each)!.IsOfCluster).ToArray())
            {
                own[key] = null;
                own.Remarks.Add($"config {key} is not exported: Broker sets it only for the whole cluster");
            }

            found.Add(own with { IsImplicit = own.Values.Keys.All(ConfigCatalog.IsOperational) });
            own[Id] = own.Name;
        }

        IEnumerable<BrokerId> stopped = (await cluster.TopicsAsync()).Values.SelectMany(topic => topic.Brokers)
            .Except(running.Select(broker => broker.Id));
        return [.. found, .. stopped.Select(id => new Resource($"{id}") { Denial = "the broker is not running" })];
    }
}
