using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Exporting;

namespace Broker.Workflows.Migration;

/// <summary>
/// A listing silently omits what its user may not describe. Each method returns the problems that keep the source's
/// listings from being known to be complete.
/// </summary>
internal static class SourceVisibility
{
    /// <summary>Makes an unused topic name of a prefix.</summary>
    private const string Probe = "-migration-probe";

    public static async Task<List<string>> CheckAsync(ClusterPair clusters) =>
        [.. await CheckNamesAsync(clusters), .. await CheckClusterAsync(clusters)];

    /// <summary>With Describe on the cluster, Kafka lists all groups, and the ACLs that could hide a topic.</summary>
    public static async Task<List<string>> CheckClusterAsync(ClusterPair clusters) =>
        await clusters.Source.AllowsAsync(AclOperation.Describe)
            ? []
            : ["the source may have groups or topics that its user cannot see; grant it Describe on the cluster"];

    /// <summary>Checks the selected topics, and the exchanges and group configs with their prefixes.</summary>
    public static async Task<List<string>> CheckNamesAsync(ClusterPair clusters)
    {
        string[] prefixes = [.. clusters.Selection.Prefixes.DefaultIfEmpty("")];
        HashSet<string> hidden = await FindHiddenAsync(clusters.Source, prefixes.Select(NameAfter));
        List<string> problems =
        [
            .. from prefix in prefixes
               where hidden.Contains(NameAfter(prefix))
               select "the source may have topics that its user cannot see; grant it Describe on "
                   + (prefix == "" ? "the topic '*', or pass --prefix" : $"the topic prefix '{prefix}'"),
        ];
        if (problems is not [])
            return problems;

        // Only this broker reports what it hides, and has exchanges.
        SetupScope scope = new([.. clusters.Selection.Prefixes], []);
        ListedKinds? kinds =
            (await ExportVisibility.DescribeAsync(clusters.Source.Client, scope, clusters.Token))?.Hidden;
        if (kinds?.HasFlag(ListedKinds.Topics) != false)
            problems.AddRange(await CheckAclsAsync(clusters));
        if (kinds?.HasFlag(ListedKinds.Exchanges) == true)
            problems.Add("the source has exchanges that its user cannot see; grant it Describe on the exchanges");
        if (kinds?.HasFlag(ListedKinds.Groups) == true)
            problems.Add("the source has groups that its user cannot see; grant it Describe on the groups");
        return problems;
    }

    private static string NameAfter(string prefix) =>
        prefix + Probe[..Math.Clamp(TopicNames.MaxLength - prefix.Length, 0, Probe.Length)];

    // An exclusion such as 'pay-*' covers only a part of the prefix 'pay'.
    private static string[] NamesWith(string prefix) => [NameAfter(prefix), prefix, $"{prefix}z9"];

    // A DENY hides a topic. So does an ALLOW for another user, with allow.everyone.if.no.acl.found.
    private static async Task<IEnumerable<string>> CheckAclsAsync(ClusterPair clusters)
    {
        (string Topic, string Pattern)[] named;
        try
        {
            named =
            [
                .. from acl in await clusters.Source.Client.Acls.ListAsync(null, clusters.Token)
                   where acl.ResourceType == AclResourceType.Topic
                   let isPrefix = acl.PatternType == AclPatternType.Prefixed
                   from topic in isPrefix ? NamesWith(acl.ResourceName) : [acl.ResourceName]
                   where TopicNames.Check(topic) is null && clusters.Selection.Includes(topic)
                   select (topic, acl.ResourceName + (isPrefix ? "*" : "")),
            ];
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            // Either the source has no ACLs, or the check of the cluster reports the missing permission.
            return [];
        }

        HashSet<string> hidden = await FindHiddenAsync(clusters.Source, named.Select(each => each.Topic));
        return named.Where(each => hidden.Contains(each.Topic)).Select(each => each.Pattern).Distinct().Select(
            pattern => $"an ACL hides any topic named '{pattern}' from the source's user; migrate as another user, or "
                + $"leave it behind with {Shell.Command($"--exclude {pattern}")}");
    }

    // A request for a name that the user may not describe fails, whether or not the topic exists.
    private static async Task<HashSet<string>> FindHiddenAsync(ClusterState source, IEnumerable<string> topics)
    {
        HashSet<string> hidden = [];
        foreach (string[] batch in topics.Distinct().Chunk(ClusterState.BatchSize))
        {
            MetadataRequest request = new() { Topics = [], AllowAutoTopicCreation = false };
            foreach (string topic in batch)
                request.Topics.Add().Name = topic;
            hidden.UnionWith(
                from topic in (await source.Client.SendToControllerAsync(request, source.Token)).Topics
                where topic.ErrorCode == ErrorCode.TopicAuthorizationFailed
                select topic.Name!);
        }

        return hidden;
    }
}
