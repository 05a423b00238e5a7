using Broker.Cli.Input;
using Broker.Cli.Setup;
using Broker.Cli.Setup.Exporting;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Messages;

namespace Broker.Cli.Migration;

/// <summary>The two clusters of a migration. Only requests that read may go to the source.</summary>
internal sealed record ClusterPair(ClusterState Source, ClusterState Target, TopicSelection Selection)
{
    /// <summary>Makes an unused topic name of a prefix.</summary>
    private const string Probe = "-migration-probe";

    public required RegistryConnection SourceRegistry { get; init; }

    public required RegistryConnection TargetRegistry { get; init; }

    /// <summary>The principal that logs in to the target, if it is known.</summary>
    public string? Caller { get; init; }

    public Action<string> Progress { get; init; } = _ => { };

    public CancellationToken Token => Source.Token;

    /// <summary>For requests that name one partition each.</summary>
    public ParallelOptions Parallelism =>
        new() { MaxDegreeOfParallelism = ClusterState.Concurrency, CancellationToken = Token };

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

    /// <summary>
    /// A listing silently omits the topics that its user cannot describe. A request for an unused name fails with an
    /// authorization error unless the user may describe the whole prefix.
    /// </summary>
    public async Task<List<string>> CheckVisibilityAsync()
    {
        List<string> problems = [];
        foreach (string prefix in Selection.Prefixes.DefaultIfEmpty(""))
        {
            if (await IsHiddenAsync(prefix + Probe))
            {
                problems.Add("the source may have topics that its user cannot see; grant it Describe on "
                    + (prefix == "" ? "the topic '*', or pass --prefix" : $"the topic prefix '{prefix}'"));
            }
        }

        // Only this broker has these kinds, and reports what it hides.
        SetupScope scope = new([.. Selection.Prefixes], []);
        if (problems is [] && await ExportVisibility.DescribeAsync(Source.Client, scope, Token) is { } visibility)
        {
            if (visibility.Hidden.HasFlag(ListedKinds.Exchanges))
                problems.Add("the source has exchanges that its user cannot see; grant it Describe on the exchanges");
            if (visibility.Hidden.HasFlag(ListedKinds.Groups))
                problems.Add("the source has groups that its user cannot see; grant it Describe on the groups");
        }

        return problems;
    }

    /// <summary>
    /// The selected names that a DENY ACL hides from the source's user. These are only notes, because the source does
    /// not reveal whether such a topic exists.
    /// </summary>
    public async Task<List<string>> DescribeDeniedAsync()
    {
        List<string> notes = [];
        foreach (AclBinding deny in await TopicDenialsAsync())
        {
            bool isPrefix = deny.PatternType == AclPatternType.Prefixed;
            string topic = deny.ResourceName + (isPrefix ? Probe : "");
            string names = deny.ResourceName + (isPrefix ? "*" : "");
            if (TopicNames.Check(topic) is null && Selection.Includes(topic) && await IsHiddenAsync(topic))
            {
                notes.Add($"any topic named '{names}' is left out, because a DENY ACL hides it from the source's user; "
                    + $"migrate as another user, or confirm that with --exclude '{names}'");
            }
        }

        return notes;
    }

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

    private async Task<bool> IsHiddenAsync(string topic)
    {
        MetadataRequest request = new() { Topics = [], AllowAutoTopicCreation = false };
        request.Topics.Add().Name = topic;
        MetadataResponse response = await Source.Client.SendToControllerAsync(request, Token);
        return response.Topics.Any(each => each.ErrorCode == ErrorCode.TopicAuthorizationFailed);
    }

    private async Task<IEnumerable<AclBinding>> TopicDenialsAsync()
    {
        try
        {
            return (await Source.Client.Acls.ListAsync(null, Token))
                .Where(acl => acl is { Permission: AclPermission.Deny, ResourceType: AclResourceType.Topic }
                    && acl.Operation is AclOperation.Describe or AclOperation.All)
                .DistinctBy(acl => (acl.ResourceName, acl.PatternType));
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            // The comparison of the ACLs reports this.
            return [];
        }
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
