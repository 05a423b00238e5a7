using Broker.Client.Membership;
using Broker.Model;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Membership;

public sealed class OffsetRequestsTests
{
    [Fact]
    public void A_transactional_commit_has_the_known_topic_ids()
    {
        TxnOffsetCommitRequest request = new();
        TopicId id = new(Guid.NewGuid());

        OffsetRequests.Fill(
            request, new("m", 1, null), [new(new("a", 0), new(5), 0) { TopicId = id }, new(new("b", 0), new(5), 0)]);

        Assert.Equal([("a", id), ("b", TopicId.Empty)], request.Topics.Select(each => (each.Name, each.TopicId)));
    }
}
