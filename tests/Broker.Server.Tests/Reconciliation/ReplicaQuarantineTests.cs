using Broker.Model;
using Broker.Server.Reconciliation;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Reconciliation;

public sealed class ReplicaQuarantineTests
{
    private static readonly PartitionId Id = new(default, 3);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(0, true)]
    [InlineData(60, false)]
    public void Attempts_back_off_and_end_unless_the_replica_was_stable(int stableMinutes, bool needsRestart)
    {
        var quarantine = new ReplicaQuarantine(_time);
        for (int attempt = 0; attempt < ReplicaQuarantine.MaxAttempts; attempt++)
        {
            quarantine.Add(Id);
            quarantine.Add(Id);
            Assert.Equal(1 << attempt, quarantine.NextAttempt.TotalSeconds);
            Assert.False(quarantine.TryBeginOpening(Id));
            _time.Advance(quarantine.NextAttempt);
            Assert.True(quarantine.TryBeginOpening(Id));
            quarantine.Opened(Id);
            Assert.Empty(quarantine.Current());
        }

        _time.Advance(TimeSpan.FromMinutes(stableMinutes));
        quarantine.Add(Id);
        quarantine.Opened(Id);
        _time.Advance(TimeSpan.FromDays(1));

        Assert.Equal((Id, needsRestart), Assert.Single(quarantine.Current()));
        Assert.Equal(!needsRestart, quarantine.TryBeginOpening(Id));
    }
}
