using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Queues;
using Broker.Server.Security;

namespace Broker.Server.Admin;

/// <summary>
/// Keeps the schemas that the records of a protected topic need. It reads no records: it finds the topics of a subject
/// by their names and name strategies, and follows their dead letters. The caller authorizes first. Thread-safe.
/// </summary>
internal sealed class SubjectGuard(
    IClusterView cluster, ITopicReaders readers, ProtectionGuard guard, Authorizer authorizer)
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns why the subject must not lose a version, or null.</summary>
    /// <param name="action">The operation's name in the audit log.</param>
    public async Task<(ErrorCode Code, string? Message)?> CheckAsync(CallContext call, string action, string subject)
    {
        // An image lease covers the protections, but not the topics and configs that lead to them.
        if (!cluster.MayMissChanges)
            await cluster.BarrierAsync(RefreshTimeout, call.Cancellation);
        ClusterImage image = cluster.Image;
        if (image.Protections.IsEmpty)
            return null;

        string? owner = OwnerOf(subject);
        string consequence = $"subject '{subject}', which its records may need, cannot be deleted permanently";
        HashSet<string> seen = [];
        string[]? topics = owner is null ? [.. ByRecordName(image, subject)] : [owner];
        for (; topics is [_, ..]; topics = await FindDeadLetterTopicsAsync(image, topics, seen, call.Cancellation))
        {
            seen.UnionWith(topics);
            if (Array.Find(topics, Binds) is { } topic)
            {
                Refusal refusal = guard.Deny(call, action, topic, ProtectedNames.Refuse(image, topic, consequence)!);
                return (ErrorCode.PolicyViolation, refusal.Message);
            }
        }

        return topics is null
            ? (ErrorCode.CoordinatorNotAvailable, $"A protected dead-letter topic may need subject '{subject}', but a "
                + "group coordinator is unavailable, so that is unknown. Retry later.")
            : null;

        bool Binds(string topic) => image.FindTopic(topic) is not null && ProtectedNames.Covering(image, topic).Any()
            && ((owner is not null && (topic == owner || topic == QueueConfigs.DeadLetterTopicOf(owner)))
                || IsOfSameTeam(call, image, subject, topic));
    }

    /// <summary>The topic of a key or value subject; otherwise null.</summary>
    private static string? OwnerOf(string subject) =>
        subject.LastIndexOf('-') is > 0 and int at && subject.AsSpan(at) is "-key" or "-value" ? subject[..at] : null;

    /// <summary>
    /// A serializer can name a subject TOPIC-RECORD without the topic's config. Only the title of a JSON schema has
    /// hyphens, so a name with more of them needs that config to count.
    /// </summary>
    private static IEnumerable<string> ByRecordName(ClusterImage image, string subject) =>
        image.Topics.Values
            .Where(topic => Uses(topic, SubjectNameStrategy.RecordName)
                || (Uses(topic, SubjectNameStrategy.TopicRecordName)
                    && subject.StartsWith($"{topic.Name}-", StringComparison.Ordinal)))
            .Select(topic => topic.Name)
            .Union(subject.LastIndexOf('-') is > 0 and int at ? [subject[..at]] : []);

    private static bool Uses(TopicImage topic, SubjectNameStrategy strategy) =>
        topic.Settings.KeySchema.Strategy == strategy || topic.Settings.ValueSchema.Strategy == strategy;

    /// <summary>
    /// A topic's owner chooses its name strategy and its dead letters, and so could claim any subject. Such a claim
    /// stops only the topic's own users and the registry's administrators, and never holds for another team's prefix.
    /// </summary>
    private bool IsOfSameTeam(in CallContext call, ClusterImage image, string subject, string topic) =>
        image.TeamsOf(subject).All(team => team.Contains(topic))
        && (authorizer.Allows(call, AclOperation.Write, Resource.Topic(topic))
            || authorizer.Allows(call, AclOperation.Alter, Resource.Topic(topic))
            || authorizer.Allows(call, AclOperation.Delete, Resource.Topic(topic))
            || authorizer.AllowsAll(call, AclOperation.Delete, Resource.Subject("")));

    /// <summary>Those of the topics' share groups, apart from the ones seen. Null if a coordinator is down.</summary>
    private async Task<string[]?> FindDeadLetterTopicsAsync(
        ClusterImage image, string[] topics, HashSet<string> seen, CancellationToken token)
    {
        IEnumerable<TopicImage> existing = topics.Select(image.FindTopic).OfType<TopicImage>();
        if (await readers.FindAsync(existing, TimeSpan.Zero, token) is not { } found)
            return null;

        // NAME.dlq keeps its dead letters when the queue expires, or gets another dead-letter topic.
        IEnumerable<string> groups = found.Values.SelectMany(each => each.ShareGroups)
            .Concat(topics.Where(topic => image.FindQueue(topic) is not null));
        return
        [
            .. groups.Select(group => image.GroupOf(group).DeadLetterTopic).OfType<string>()
                .Concat(topics.Select(QueueConfigs.DeadLetterTopicOf))
                .Where(topic => image.FindTopic(topic) is not null).Except(seen),
        ];
    }
}
