using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>Describes the topics that a caller may see, from this broker's view. Thread-safe.</summary>
internal sealed class MetadataService(
    IClusterView cluster, PartitionFinder finder, TopicService topics, LiveOptions options, Authorizer authorizer)
{
    private static readonly TimeSpan AutoCreateTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The visible topics, ordered by name.</summary>
    public IEnumerable<TopicImage> List(CallContext call) =>
        cluster.Image.Topics.Values.Where(topic => authorizer.CanSeeTopic(call, topic.Name));

    public DescribedTopic Describe(in CallContext call, TopicRef wanted)
    {
        ErrorCode error = finder.FindTopic(call, AclOperation.Describe, wanted, out TopicImage? topic);
        if (error == ErrorCode.UnknownTopicOrPartition && TopicNames.Check(wanted.Name!) is not null)
            error = ErrorCode.InvalidTopicException;
        return new DescribedTopic(topic?.Name ?? wanted.Name, topic?.Id ?? wanted.Id, error, topic);
    }

    /// <summary>Describes topics for routing. Right after a broker is lost it waits briefly for elections.</summary>
    /// <param name="wanted">Null for all visible topics.</param>
    /// <param name="autoCreate">Creates missing topics if the broker's config allows that too.</param>
    public async ValueTask<IReadOnlyList<DescribedTopic>> DescribeAsync(
        CallContext call, IReadOnlyList<TopicRef>? wanted, bool autoCreate)
    {
        autoCreate &= wanted is not null && options.At(cluster.Image).Topics.AutoCreate;
        Dictionary<string, ChangeResult> refused = autoCreate ? await CreateMissingAsync(call, wanted!) : [];
        IEnumerable<TopicImage> known = wanted?.Select(each => each.In(cluster.Image)).OfType<TopicImage>()
            ?? cluster.Image.Topics.Values;
        await cluster.SettleAsync([.. known.Where(each => MayDescribe(call, each.Name))], call.Cancellation);
        if (wanted is null)
            return [.. List(call).Select(topic => new DescribedTopic(topic.Name, topic.Id, ErrorCode.None, topic))];

        return
        [
            .. wanted.Select(each => Describe(call, each)).Select(found => found.Topic switch
            {
                null when refused.TryGetValue(found.Name ?? "", out ChangeResult result) =>
                    found with { Error = result.Code, Message = result.Message },
                { } topic when autoCreate && IsBeingCreated(topic) =>
                    found with { Error = ErrorCode.LeaderNotAvailable, Topic = null },
                _ => found,
            }),
        ];
    }

    private bool MayDescribe(in CallContext call, string topic) =>
        authorizer.Allows(call, AclOperation.Describe, Resource.Topic(topic));

    /// <returns>The topics that ACLs or a team's limit refuse, for which a client would wait in vain.</returns>
    private async Task<Dictionary<string, ChangeResult>> CreateMissingAsync(
        CallContext call, IReadOnlyList<TopicRef> wanted)
    {
        TopicWish[] missing =
        [
            .. from name in wanted.Select(each => each.Name).OfType<string>()
               where cluster.Image.FindTopic(name) is null && TopicNames.Check(name) is null
               where MayDescribe(call, name)
               select new TopicWish(name, TopicId.Empty, -1, -1, [], []),
        ];
        ChangeResult[] results = await topics.CreateAsync(call with { Timeout = AutoCreateTimeout }, missing, false);
        return missing.Select(topic => topic.Name).Zip(results)
            .Where(each => each.Second.Code == ErrorCode.TopicAuthorizationFailed || each.Second.IsAtTeamLimit)
            .DistinctBy(each => each.First).ToDictionary();
    }

    /// <summary>
    /// Whether a partition created with the topic is about to elect its first leader. Kafka assigns leaders at
    /// creation, so clients do not expect a new topic without them. Partitions that were added later, or that have a
    /// replica down, do not hide the rest of the topic.
    /// </summary>
    private bool IsBeingCreated(TopicImage topic)
    {
        for (int i = 0; i < topic.Partitions.Count; i++)
        {
            PartitionImage partition = topic.Partitions[i];
            if (partition.Term == Term.Zero && partition.CreatedAt == topic.Partitions[0].CreatedAt
                && cluster.LeaderOf(topic, i).Leader == BrokerId.None && partition.Replicas.All(cluster.IsAlive))
            {
                return true;
            }
        }

        return false;
    }
}

/// <param name="Topic">Null if there is an error.</param>
internal readonly record struct DescribedTopic(string? Name, TopicId Id, ErrorCode Error, TopicImage? Topic)
{
    /// <summary>Why it was not auto-created. Kafka's Metadata response has no field for this.</summary>
    public string? Message { get; init; }
}
