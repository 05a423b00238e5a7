using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Partitions;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Xunit;
using static Broker.Model.Acls.AclOperation;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Security;

/// <summary>Every version of every API in the catalogue enforces its ACLs. An API without a rule fails.</summary>
public sealed class ApiAuthorizationTests : IDisposable
{
    /// <summary>The ACLs that each API needs, all of them.</summary>
    private static readonly Dictionary<ApiKey, AclBinding[]> Rules = new()
    {
        [ApiKey.Produce] = [OnTransaction(Write), OnTopic(Write)],
        [ApiKey.Fetch] = [OnTopic(Read)],
        [ApiKey.ListOffsets] = [OnTopic(Describe)],
        [ApiKey.Metadata] = [OnTopic(Describe)],
        [ApiKey.OffsetCommit] = [OnGroup(Read), OnTopic(Read)],
        [ApiKey.OffsetFetch] = [OnGroup(Describe)],
        [ApiKey.FindCoordinator] = [OnGroup(Describe)],
        [ApiKey.JoinGroup] = [OnGroup(Read)],
        [ApiKey.Heartbeat] = [OnGroup(Read)],
        [ApiKey.LeaveGroup] = [OnGroup(Read)],
        [ApiKey.SyncGroup] = [OnGroup(Read)],
        [ApiKey.DescribeGroups] = [OnGroup(Describe)],
        [ApiKey.CreateTopics] = [OnTopic(Create)],
        [ApiKey.DeleteTopics] = [OnTopic(Delete)],
        [ApiKey.DeleteRecords] = [OnTopic(Delete)],
        [ApiKey.InitProducerId] = [OnTransaction(Write)],
        [ApiKey.OffsetForLeaderEpoch] = [OnTopic(Describe)],
        [ApiKey.AddPartitionsToTxn] = [OnTransaction(Write), OnTopic(Write)],
        [ApiKey.AddOffsetsToTxn] = [OnTransaction(Write), OnGroup(Read)],
        [ApiKey.EndTxn] = [OnTransaction(Write)],
        [ApiKey.WriteTxnMarkers] = [OnCluster(Alter)],
        [ApiKey.TxnOffsetCommit] = [OnTransaction(Write), OnGroup(Read), OnTopic(Read)],
        [ApiKey.DescribeAcls] = [OnCluster(Describe)],
        [ApiKey.CreateAcls] = [OnCluster(Alter)],
        [ApiKey.DeleteAcls] = [OnCluster(Alter)],
        [ApiKey.DescribeConfigs] = [OnTopic(DescribeConfigs)],
        [ApiKey.AlterConfigs] = [OnTopic(AlterConfigs)],
        [ApiKey.AlterReplicaLogDirs] = [OnCluster(Alter)],
        [ApiKey.DescribeLogDirs] = [OnCluster(Describe)],
        [ApiKey.CreatePartitions] = [OnTopic(Alter)],
        [ApiKey.DeleteGroups] = [OnGroup(Delete)],
        [ApiKey.ElectLeaders] = [OnCluster(Alter)],
        [ApiKey.IncrementalAlterConfigs] = [OnTopic(AlterConfigs)],
        [ApiKey.AlterPartitionReassignments] = [OnCluster(Alter)],
        [ApiKey.ListPartitionReassignments] = [OnCluster(Describe)],
        [ApiKey.OffsetDelete] = [OnGroup(Delete)],
        [ApiKey.DescribeClientQuotas] = [OnCluster(DescribeConfigs)],
        [ApiKey.AlterClientQuotas] = [OnCluster(AlterConfigs)],
        [ApiKey.DescribeUserScramCredentials] = [OnCluster(Describe)],
        [ApiKey.AlterUserScramCredentials] = [OnCluster(Alter)],
        [ApiKey.DescribeQuorum] = [OnCluster(Describe), OnTopic(Describe)],
        [ApiKey.UpdateFeatures] = [OnCluster(Alter)],
        [ApiKey.DescribeProducers] = [OnTopic(Read)],
        [ApiKey.UnregisterBroker] = [OnCluster(Alter)],
        [ApiKey.DescribeTransactions] = [OnTransaction(Describe)],
        [ApiKey.ConsumerGroupHeartbeat] = [OnGroup(Read), OnTopic(Describe)],
        [ApiKey.ConsumerGroupDescribe] = [OnGroup(Describe)],
        [ApiKey.ListConfigResources] = [OnCluster(DescribeConfigs)],
        [ApiKey.DescribeTopicPartitions] = [OnTopic(Describe)],
        [ApiKey.ShareGroupHeartbeat] = [OnGroup(Read), OnTopic(Describe)],
        [ApiKey.ShareGroupDescribe] = [OnGroup(Describe)],
        [ApiKey.StreamsGroupHeartbeat] = [OnGroup(Read), OnTopic(Describe)],
        [ApiKey.StreamsGroupDescribe] = [OnGroup(Describe)],
        [ApiKey.DescribeShareGroupOffsets] = [OnGroup(Describe)],
        [ApiKey.AlterShareGroupOffsets] = [OnGroup(Read), OnTopic(Read)],
        [ApiKey.DeleteShareGroupOffsets] = [OnGroup(Delete), OnTopic(Read)],
        [ApiKey.ShareFetch] = [OnGroup(Read), OnTopic(Read)],
        [ApiKey.ShareAcknowledge] = [OnGroup(Read)],
        [ApiKey.AddRaftVoter] = [OnCluster(Alter)],
        [ApiKey.RemoveRaftVoter] = [OnCluster(Alter)],
    };

    /// <summary>The handshake, the list of brokers, and listings that <see cref="VisibilityTests"/> covers.</summary>
    private static readonly ApiKey[] NeedNoAcl =
    [
        ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate, ApiKey.DescribeCluster,
        ApiKey.ListGroups, ApiKey.ListTransactions,
    ];

    /// <summary>Kafka's denial of these has only a top-level error, or results that are positional.</summary>
    private static readonly ApiKey[] DeniedWithoutNames =
    [
        ApiKey.FindCoordinator, ApiKey.JoinGroup, ApiKey.Heartbeat, ApiKey.LeaveGroup, ApiKey.SyncGroup,
        ApiKey.OffsetFetch, ApiKey.OffsetDelete, ApiKey.InitProducerId, ApiKey.AddOffsetsToTxn, ApiKey.EndTxn,
        ApiKey.DescribeAcls, ApiKey.CreateAcls, ApiKey.DeleteAcls, ApiKey.DescribeLogDirs, ApiKey.DescribeClientQuotas,
        ApiKey.DescribeQuorum, ApiKey.UpdateFeatures, ApiKey.UnregisterBroker, ApiKey.AddRaftVoter,
        ApiKey.RemoveRaftVoter, ApiKey.ListConfigResources, ApiKey.ConsumerGroupHeartbeat, ApiKey.ShareGroupHeartbeat,
        ApiKey.AlterShareGroupOffsets, ApiKey.DeleteShareGroupOffsets, ApiKey.ShareFetch, ApiKey.ShareAcknowledge,
        ApiKey.StreamsGroupHeartbeat,
    ];

    private readonly HandlerBench _bench = new(AuthorizerOn);
    private readonly TopicImage _topic;

    public ApiAuthorizationTests()
    {
        _topic = _bench.Cluster.AddTopic(Name, 1);
        _bench.Partitions.Host(_topic, 0).Producers = new(PartitionFault.None, []);
    }

    // Each admin operation has its own ACLs, which AdminAuthorizationTests checks. CopyRecords names topics only by id.
    public static IEnumerable<ITheoryDataRow> Apis => new TheoryData<ApiKey>(
        ApiCatalogue.All.Select(api => api.Key).Except([.. NeedNoAcl, ApiKey.Admin, ApiKey.CopyRecords]));

    public void Dispose() => _bench.Dispose();

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Each_required_acl_is_necessary(ApiKey api)
    {
        Assert.True(Rules.ContainsKey(api), $"{api} has no authorization rule");
        foreach ((short version, bool isForwarded) in Variants(api))
        {
            foreach (AclBinding missing in Rules[api])
            {
                Grant(_bench, Rules[api].Except([missing]));
                (List<ErrorCode> errors, byte[] bytes) =
                    await SendAsync(_bench, RequestOf(api, version, _topic.Id), version, isForwarded);

                // Before version 3 this response has no error code, and is empty instead.
                if (api == ApiKey.DescribeLogDirs && version < 3)
                    Assert.Equal(-1, bytes.AsSpan().IndexOf("orders"u8));
                else
                    Assert.Equal([new Resource(missing.ResourceType, Name).DenialCode], errors.Distinct());
            }
        }

        Assert.NotEmpty(_bench.Audit.Lines);
        Assert.All(_bench.Audit.Lines, line => Assert.StartsWith("denied principal=\"User:alice\"", line));
    }

    [Theory]
    [InlineData(Write, ErrorCode.TopicAuthorizationFailed)]
    [InlineData(Alter, ErrorCode.TopicAuthorizationFailed)]
    [InlineData(Delete, ErrorCode.TopicAuthorizationFailed)]
    [InlineData(Read, ErrorCode.InvalidProducerEpoch)]
    public async Task Writing_at_an_offset_needs_three_acls_and_a_claim(AclOperation missing, ErrorCode expected)
    {
        Grant(_bench, new[] { Write, Alter, Delete }.Except([missing]).Select(each => OnTopic(each)));
        Protocol.Messages.CopyRecordsRequest request = new() { Partitions = { new() { TopicId = _topic.Id } } };

        Assert.Equal([expected], (await SendAsync(_bench, request, 0)).Errors);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task The_required_acls_are_sufficient(ApiKey api)
    {
        Grant(_bench, Rules[api]);
        foreach ((short version, bool isForwarded) in Variants(api))
            await SendAsync(_bench, RequestOf(api, version, _topic.Id), version, isForwarded);

        Assert.DoesNotContain(_bench.Audit.Lines, line => line.StartsWith("denied", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_denial_does_not_reveal_whether_the_topic_exists(ApiKey api)
    {
        using var empty = new HandlerBench(AuthorizerOn);
        AclBinding[] acls = [OnGroup(All), OnTransaction(All)];
        Grant(_bench, acls);
        Grant(empty, acls);
        foreach ((short version, _) in Variants(api))
        {
            IRequest request = RequestOf(api, version, TopicId.Empty);
            Assert.Equal(
                (await SendAsync(empty, request, version)).Bytes, (await SendAsync(_bench, request, version)).Bytes);
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_denial_lists_the_requested_items(ApiKey api)
    {
        Grant(_bench);
        foreach ((short version, bool isForwarded) in Variants(api))
        {
            bool listsItems = !DeniedWithoutNames.Contains(api)
                || (api, version) is (ApiKey.FindCoordinator, >= 4) or (ApiKey.OffsetFetch, < 2 or >= 8);
            (_, byte[] bytes) = await SendAsync(_bench, RequestOf(api, version, _topic.Id), version, isForwarded);

            // A name is preceded by its length, which tells it from a mention in an error message.
            byte[][] names = [[0, 6, .. "orders"u8], [7, .. "orders"u8], _topic.Id.Value.ToByteArray(bigEndian: true)];
            Assert.True(!listsItems || names.Any(name => bytes.AsSpan().IndexOf(name) >= 0), $"version {version}");
        }
    }

    private static IEnumerable<(short Version, bool IsForwarded)> Variants(ApiKey api) =>
        from version in Enumerable.Range(0, ApiCatalogue.Of(api).MaxVersion + 1)
        where ApiCatalogue.Of(api).Serves((short)version)
        from isForwarded in (bool[])[false, true]
        select ((short)version, isForwarded);
}
