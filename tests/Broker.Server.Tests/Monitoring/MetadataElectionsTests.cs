using Broker.Model;
using Broker.Server.Monitoring;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class MetadataElectionsTests
{
    [Fact]
    public void The_latest_terms_with_a_leader_are_kept_once_each()
    {
        var elections = new MetadataElections(new FakeTimeProvider());
        for (int term = 1; term <= 30; term++)
        {
            elections.Observe(new(BrokerId.None, term));
            elections.Observe(new(new BrokerId(2), term));
            elections.Observe(new(new BrokerId(2), term));
        }

        Assert.Equal(Enumerable.Range(11, 20).Reverse(), elections.Latest.Select(each => (int)each.Term));
        Assert.All(elections.Latest, each => Assert.Equal(2, each.Leader));
    }
}
