using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Testing;

/// <summary>Deletes what tests have created in one scope, or with null in the whole cluster.</summary>
internal sealed class Cleanup(TestCluster cluster, BrokerClient client, TestScope? scope)
{
    /// <summary>Stock clients send a heartbeat at least every 5 s.</summary>
    private const int MaxHeartbeatPauseMs = 6000;

    private readonly List<string> _errors = [];

    /// <summary>Deletes all that it can, and returns the errors of the rest, or null.</summary>
    public async Task<string?> RunAsync(CancellationToken token)
    {
        _errors.Clear();
        await RemoveProtectionsAsync(token).ConfigureAwait(false);
        await DeleteDefinitionsAsync(token).ConfigureAwait(false);

        // Deleting a queue also deletes its topics and its configs.
        GroupSurvey groups = await client.Groups.ListAsync(token).ConfigureAwait(false);
        await ForAllAsync(groups.Groups.Where(group => Covers(group.Id)), group => group.ProtocolType == "share"
            ? client.Queues.DeleteAsync(group.Id, force: true, token)
            : DeleteGroupAsync(group.Id, token)).ConfigureAwait(false);
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token).ConfigureAwait(false);
        await ForAllAsync(
            topics.Where(topic => !topic.IsInternal && Covers(topic.Name)),
            topic => client.Admin.DeleteTopicAsync(topic.Name, force: true, token)).ConfigureAwait(false);
        Dictionary<string, string?> none = [];
        await ForAllAsync(
            cluster.NewestImage?.GroupConfigs.Keys.Where(Covers) ?? [],
            group => client.Configs.ReplaceAsync(ConfigResourceType.Group, group, none, token)).ConfigureAwait(false);
        return _errors.Count == 0 ? null : string.Join("; ", _errors);
    }

    private bool Covers(string name) => scope is null || name.StartsWith(scope.Prefix, StringComparison.Ordinal);

    private async Task RemoveProtectionsAsync(CancellationToken token) => await ForAllAsync(
        (await client.Protections.ListAsync(token).ConfigureAwait(false))
            .Where(each => each.Topics > 0 && Covers(each.Protection.Name)),
        each => client.Protections.RemoveAsync(each.Protection, token)).ConfigureAwait(false);

    // A consumer that was disposed without leaving stays in its group until its session times out.
    private async Task DeleteGroupAsync(string group, CancellationToken token)
    {
        GroupDescription described = await client.Groups.DescribeAsync(group, token).ConfigureAwait(false);
        foreach (MemberDescription member in described.Members)
        {
            var open =
                await client.ClientConnections.ListAsync(new(ClientId: member.ClientId), token).ConfigureAwait(false);
            if (open.Next is null && open.Items.All(each => each.IdleMs > MaxHeartbeatPauseMs))
                await client.Groups.RemoveMemberAsync(group, member, token).ConfigureAwait(false);
        }

        await client.Groups.DeleteAsync(group, token).ConfigureAwait(false);
    }

    private async Task DeleteDefinitionsAsync(CancellationToken token)
    {
        var exchanges = client.Exchanges;
        TopologyDefinitions all = await exchanges.ListAsync(scope?.VirtualHost, token).ConfigureAwait(false);
        await ForAllAsync(all.Policies, each => exchanges.ChangePoliciesAsync(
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
