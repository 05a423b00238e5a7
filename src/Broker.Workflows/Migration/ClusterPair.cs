using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration;

/// <summary>The two clusters of a migration. Only requests that read may go to the source.</summary>
internal sealed record ClusterPair(ClusterState Source, ClusterState Target, TopicSelection Selection)
{
    public required RegistryConnection SourceRegistry { get; init; }

    public required RegistryConnection TargetRegistry { get; init; }

    /// <summary>The principal that logs in to the target, if it is known.</summary>
    public string? Caller { get; init; }

    public Action<string> Progress { get; init; } = _ => { };

    public TimeProvider Clock => Target.Clock;

    public CancellationToken Token => Source.Token;

    /// <summary>For requests that name one partition each.</summary>
    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> step) =>
        Concurrently.ForEachAsync(items, ClusterState.Concurrency, step, Token);

    /// <summary>The same clusters, without what has been read from them.</summary>
    public ClusterPair Reread() =>
        this with { Source = new(Source.Client, null, Token), Target = new(Target.Client, null, Token) };

    /// <summary>The selected topics of the source, by name.</summary>
    public async Task<TopicState[]> TopicsAsync() =>
    [
        .. (await Source.TopicsAsync()).Values.Where(topic => Selection.Includes(topic.Name))
            .OrderBy(topic => topic.Name, StringComparer.Ordinal),
    ];

    public async Task<IEnumerable<string>> DescribeExcludedAsync() =>
        from name in (await Source.TopicsAsync()).Keys.Order(StringComparer.Ordinal)
        where Selection.HasPrefix(name) && !Selection.Includes(name)
        select $"topic '{name}' is left out: it is internal or excluded";

    /// <summary>Refuses the mistakes with which any comparison would succeed.</summary>
    public async Task CheckAsync()
    {
        // A cluster id alone proves nothing, because it is often copied with the configuration.
        var (source, target) = (await DescribeAsync(Source, "source"), await DescribeAsync(Target, "target"));
        if (source.ClusterId == target.ClusterId && PartsOf(source).Intersect(PartsOf(target)).Any())
        {
            throw new UsageException($"the source and the target are the same cluster, {source.ClusterId}; "
                + "name the source with --from, and the target with --bootstrap-server");
        }

        try
        {
            await Source.IdAsync();
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            throw new UsageException("the source lacks DescribeCluster; upgrade it to Kafka 2.8 or later");
        }

        if (await TopicsAsync() is [])
        {
            throw new UsageException(
                "no topic of the source is selected; check --from, --prefix, --exclude and its user's Describe ACLs");
        }

        Dictionary<string, TopicState> topics = await Source.TopicsAsync();
        foreach (string prefix in Selection.Prefixes)
        {
            if (!topics.Keys.Any(name => name.StartsWith(prefix, StringComparison.Ordinal)))
            {
                throw new UsageException(
                    $"--prefix {prefix} matches no topic of the source; check its spelling and the Describe ACLs");
            }
        }

        static IEnumerable<string> PartsOf(MetadataResponse cluster) =>
            cluster.Brokers.Select(b => $"{b.Host}:{b.Port}")
            .Concat(cluster.Topics.Where(topic => !topic.TopicId.IsEmpty).Select(topic => $"{topic.TopicId}"));
    }

    private async Task<MetadataResponse> DescribeAsync(ClusterState cluster, string role)
    {
        try
        {
            return await cluster.Client.SendToControllerAsync(new MetadataRequest { Topics = null }, Token);
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException)
        {
            throw new IOException($"cannot read the {role} cluster: {e.Message}", e);
        }
    }
}
