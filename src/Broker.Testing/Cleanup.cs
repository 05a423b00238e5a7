using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Metadata;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Testing;

/// <summary>Deletes what tests have created in one scope, or with null in the whole cluster.</summary>
internal sealed class Cleanup(TestCluster cluster, BrokerClient client, TestScope? scope)
{
    private readonly List<string> _errors = [];

    /// <summary>Deletes all that it can, and returns the errors of the rest, or null.</summary>
    public async Task<string?> RunAsync(CancellationToken token)
    {
        _errors.Clear();
        if (cluster.NewestImage is { Level: >= FeatureLevel.Exchanges })
            await DeleteDefinitionsAsync(token).ConfigureAwait(false);

        // Deleting a queue also deletes its topics and its configs.
        GroupSurvey groups = await client.Groups.ListAsync(token).ConfigureAwait(false);
        await ForAllAsync(groups.Groups.Where(group => Covers(group.Id)), group => group.ProtocolType == "share"
            ? client.Queues.DeleteAsync(group.Id, force: true, token)
            : client.Groups.DeleteAsync(group.Id, token)).ConfigureAwait(false);
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        await ForAllAsync(
            topics.Where(topic => !topic.IsInternal && Covers(topic.Name)),
            topic => client.Admin.DeleteTopicAsync(topic.Name, token)).ConfigureAwait(false);
        Dictionary<string, string?> none = [];
        await ForAllAsync(
            cluster.NewestImage?.GroupConfigs.Keys.Where(Covers) ?? [],
            group => client.Configs.ReplaceAsync(ConfigResourceType.Group, group, none, token)).ConfigureAwait(false);
        return _errors.Count == 0 ? null : string.Join("; ", _errors);
    }

    private bool Covers(string name) => scope is null || name.StartsWith(scope.Prefix, StringComparison.Ordinal);

    private async Task DeleteDefinitionsAsync(CancellationToken token)
    {
        var exchanges = client.Exchanges;
        TopologyDefinitions all = await exchanges.ListAsync(scope?.VirtualHost, token).ConfigureAwait(false);
        await ForAllAsync(all.Policies ?? [], each => exchanges.ChangePoliciesAsync(
            new([], [new(each.Name, each.VirtualHost, each.IsOperator)]), token)).ConfigureAwait(false);
        await ForAllAsync(
            all.Exchanges.Where(each => !each.IsBuiltIn),
            each => exchanges.DeleteAsync(each.Name, each.VirtualHost, force: true, token)).ConfigureAwait(false);
        await ForAllAsync(
            all.Queues,
            each => exchanges.DeleteQueueAsync(each.Name, each.VirtualHost, force: true, token)).ConfigureAwait(false);
        await ForAllAsync(
            all.VirtualHosts.Where(each => each.Name != VirtualHostDefinition.DefaultName),
            each => exchanges.DeleteVirtualHostAsync(each.Name, token)).ConfigureAwait(false);
    }

    private Task ForAllAsync<T>(IEnumerable<T> items, Func<T, Task> delete) => Task.WhenAll(items.Select(async item =>
    {
        try
        {
            await delete(item).ConfigureAwait(false);
        }
        catch (RequestException refusal)
        {
            lock (_errors)
                _errors.Add(refusal.Message);
        }
    }));
}
