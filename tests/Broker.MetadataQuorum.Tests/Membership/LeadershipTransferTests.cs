using Broker.Metadata;
using Broker.Model;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

/// <summary>Elections that start without a timeout: these voters' timeouts outlast the deadline of each step.</summary>
public sealed class LeadershipTransferTests
{
    private static readonly TimeSpan StepDeadline = TimeSpan.FromSeconds(50);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task A_leader_that_resigns_has_a_successor_before_any_timeout(int voters)
    {
        await using TestQuorum quorum = await StartAsync(voters);
        TestBroker leader = await quorum.LeaderAsync();
        long term = leader.Quorum.Leadership.Term;

        await leader.Quorum.ResignAsync(quorum.Token).AsTask().WaitAsync(StepDeadline, quorum.Token);

        await quorum.CommitAsync(Records.Numbered(2));
        MetadataLeadership next = (await quorum.LeaderAsync()).Quorum.Leadership;
        Assert.NotEqual(leader.Id, next.Leader);
        Assert.Equal(term + 1, next.Term);
        await quorum.UntilAsync(() => quorum.Brokers.All(broker => broker.Quorum.Leadership == next));
    }

    [Fact]
    public async Task A_leader_whose_process_is_gone_has_a_successor_before_any_timeout()
    {
        await using TestQuorum quorum = await StartAsync(3);
        TestBroker leader = await quorum.LeaderAsync();
        await leader.KillAsync();

        foreach (TestBroker broker in quorum.Brokers.Where(broker => broker != leader))
            broker.Quorum.PeerGone(leader.Id);

        await quorum.LeaderAsync().WaitAsync(StepDeadline, quorum.Token);
        await quorum.CommitAsync(Records.Numbered(2));
    }

    [Fact]
    public async Task A_request_of_an_earlier_term_is_refused()
    {
        await using TestQuorum quorum = await StartAsync(3);
        Assert.True((await AskToCampaignAsync(quorum, await quorum.NoLeaderAsync(), term: 0)).IsEmpty);
    }

    private static async Task<TestQuorum> StartAsync(int voters)
    {
        var quorum = new TestQuorum(voters)
        {
            Tune = options => TestQuorum.Steady(options) with
            {
                ShortestElectionTimeout = TimeSpan.FromSeconds(70),
                LongestElectionTimeout = TimeSpan.FromSeconds(80),
            },
        };
        for (int id = 1; id <= voters; id++)
            quorum.Start(id);
        await quorum.UntilAsync(() => quorum.Brokers.All(broker => broker.IsOpen));
        foreach (TestBroker broker in quorum.Brokers)
        {
            while ((await ReportAsync(quorum, broker)).Reached!.Count < voters - 1)
                await Task.Delay(5, quorum.Token);
        }

        await AskToCampaignAsync(quorum, quorum[voters], term: 0);
        await quorum.CommitAsync(Records.Numbered(1));
        await quorum.UntilAllAsync(image => Records.Number(image) == 1);
        return quorum;
    }

    private static async Task<MemberReport> ReportAsync(TestQuorum quorum, TestBroker voter) => VoterCodec.ReadReport(
        await ((IMetadataPeerService)voter.Quorum).AnswerAsync(
            voter.Id, VoterCodec.Question(new VoterList(VoterList.Configured, [])), quorum.Token));

    private static ValueTask<ReadOnlyMemory<byte>> AskToCampaignAsync(TestQuorum quorum, TestBroker voter, long term)
    {
        var from = new BrokerId(1);
        byte[] request = PeerCodec.Question(
            QuorumRequest.Campaign, new FollowedPoint(new MetadataLeadership(from, term), 0, TimeSpan.Zero));
        return ((IMetadataPeerService)voter.Quorum).AnswerAsync(from, request, quorum.Token);
    }
}
