using Broker.Model;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class IdleDetectorTests
{
    private static readonly BrokerId[] Voters = [new(1), new(2), new(3)];
    private static readonly VoterPosition Position = new(Term: 2, Index: 7, Voters: 0);

    private readonly FakeTimeProvider _time = new();
    private readonly IdleDetector _detector;

    public IdleDetectorTests() => _detector = new IdleDetector(Voters[0], TimeSpan.FromMilliseconds(300), _time);

    [Fact]
    public void The_quorum_is_idle_after_three_timeouts_of_agreement()
    {
        Beat(rounds: 9);
        Assert.False(_detector.IsIdle);
        Beat(rounds: 1);
        Assert.Equal((true, false), (_detector.IsIdle, _detector.AreOthersQuiet));
        Beat(rounds: 1, isQuiet: true);
        Assert.True(_detector.AreOthersQuiet);
    }

    [Theory]
    [InlineData(3, 7, 0)]
    [InlineData(2, 8, 0)]
    [InlineData(2, 7, 1)]
    public void Another_position_ends_it(long term, long index, long voters)
    {
        Beat(rounds: 10, isQuiet: true);
        _detector.Record(Voters[2], new VoterBeat(new VoterPosition(term, index, voters), IsQuiet: true));
        AssertEnded(Position);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_gap_in_any_brokers_heartbeats_ends_it(int silent)
    {
        Beat(rounds: 10, isQuiet: true);
        _time.Advance(TimeSpan.FromMilliseconds(151));
        foreach (BrokerId voter in Voters.Where(each => each != Voters[silent]))
            _detector.Record(voter, new VoterBeat(Position, IsQuiet: true));
        AssertEnded(Position);
    }

    [Fact]
    public void A_voter_without_a_status_ends_it()
    {
        Beat(rounds: 10, isQuiet: true);
        _detector.Record(Voters[1], VoterBeat.Read([]));
        AssertEnded(Position);
    }

    [Fact]
    public void Local_work_ends_it()
    {
        Beat(rounds: 10, isQuiet: true);
        AssertEnded(null);
    }

    [Fact]
    public void A_status_keeps_its_bytes_and_ignores_later_fields()
    {
        byte[] bytes = new byte[64];
        int length = new VoterBeat(Position, IsQuiet: true).Write(bytes);
        Assert.Equal("02000000000000000700000000000000000000000000000001", Convert.ToHexString(bytes, 0, length));
        Assert.Equal(new VoterBeat(Position, IsQuiet: true), VoterBeat.Read(bytes));
    }

    private void AssertEnded(VoterPosition? own)
    {
        Assert.True(_detector.AreOthersQuiet);
        _detector.Update(own, Voters);
        Assert.Equal((false, false), (_detector.IsIdle, _detector.AreOthersQuiet));
        Beat(rounds: 1, isQuiet: true);
        Assert.False(_detector.IsIdle);
    }

    private void Beat(int rounds, bool isQuiet = false)
    {
        for (int round = 0; round < rounds; round++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            Array.ForEach(Voters, voter => _detector.Record(voter, new VoterBeat(Position, isQuiet)));
            _detector.Update(Position, Voters);
        }
    }
}
