using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers.Transactions;
using Xunit;
using static Broker.Server.Tests.Security.SecuredBench;

namespace Broker.Server.Tests.Groups.Consumer;

/// <summary>Like the Java client, the members report their partitions only after a change.</summary>
public sealed class PatternAccessTests : IDisposable
{
    private readonly TransactionHandlerBench _bench = new(AuthorizerOn);
    private readonly Member[] _members = [new("alice"), new("bob")];

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("uniform")]
    [InlineData("range")]
    public async Task Each_partition_goes_to_a_member_that_may_see_it(string assignor)
    {
        foreach (string topic in (string[])["t1", "t2", "t3"])
            _bench.Handlers.Cluster.AddTopic(topic, 2);

        Assert.Equal("t1 t1|t2 t2", await SettleAsync(assignor, "t1", "t2"));
        Assert.Equal("t1 t1|t2 t2 t3 t3", await SettleAsync(assignor, "t1", "t2 t3"));
        Assert.Equal("t1 t1 t2 t2|t3 t3", await SettleAsync(assignor, "t1 t2", "t3"));

        int epoch = _members[0].Epoch;
        await SettleAsync(assignor, "t1 t2 unmatched", "t3");
        Assert.Equal(epoch, _members[0].Epoch);
    }

    /// <param name="grants">The topics of each member.</param>
    private async Task<string> SettleAsync(string assignor, params string[] grants)
    {
        Grant(_bench.Handlers, _members.Zip(grants).SelectMany(each => each.Second.Split(' ')
            .Select(topic => OnTopic(AclOperation.Read, topic)).Append(OnGroup(AclOperation.Read))
            .Select(acl => acl with { Principal = $"{each.First.User}" })));
        for (int beat = 0; beat < 8; beat++)
        {
            await HeartbeatAsync(_members[beat % 2], assignor);
            Assert.Empty(_members[0].Owned.Intersect(_members[1].Owned));
        }

        return string.Join('|', _members.Select(each => string.Join(' ', each.Owned.Select(at => at.Topic))));
    }

    private async Task HeartbeatAsync(Member member, string assignor)
    {
        var image = _bench.Handlers.Cluster.Image;
        ConsumerGroupHeartbeatRequest request =
            new() { GroupId = Name, MemberId = member.User.Name, MemberEpoch = member.Epoch };
        if (member.Epoch == 0)
            (request.SubscribedTopicRegex, request.ServerAssignor, request.RebalanceTimeoutMs) = ("t.", assignor, 9000);
        request.TopicPartitions = member.HasReported ? null : [];
        foreach (var topic in member.Owned.Where(_ => !member.HasReported).GroupBy(at => at.Topic, at => at.Index))
        {
            var entry = request.TopicPartitions!.Add();
            entry.TopicId = image.FindTopic(topic.Key)!.Id;
            entry.Partitions.AddRange(topic);
        }

        _bench.Handlers.Session.Client = _bench.Handlers.Session.Client with { Principal = member.User };
        ConsumerGroupHeartbeatResponse response = await _bench.AskAsync(request, 1);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        (string, int)[] owned = response.Assignment?.TopicPartitions
            .SelectMany(topic => topic.Partitions, (topic, index) => (image.FindTopic(topic.TopicId)!.Name, index))
            .Order().ToArray() ?? member.Owned;
        member.HasReported = owned.SequenceEqual(member.Owned);
        (member.Epoch, member.Owned) = (response.MemberEpoch, owned);
    }

    private sealed class Member(string name)
    {
        public Principal User { get; } = new(name);

        public int Epoch { get; set; }

        public (string Topic, int Index)[] Owned { get; set; } = [];

        public bool HasReported { get; set; }
    }
}
