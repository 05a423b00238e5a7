using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Tiering.Backups;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Tiering.Tests.Backups;

public sealed class BackupMonitorTests
{
    [Fact]
    public void An_overdue_backup_shows_on_the_metadata_leader_with_its_cause()
    {
        var clock = new Clock();
        bool isLeader = true;
        var health = new HealthConditions();
        using var meter = new BrokerMeter(new Meter("test"), new BrokerId(1));
        var monitor = new BackupMonitor(new BackupOptions(), () => isLeader, clock, NullLogger.Instance);
        monitor.Register(health, meter);

        clock.Advance(60);
        monitor.Failed("The store is down.");
        Assert.Empty(health.Current());

        clock.Advance(10);
        Assert.Equal(
            new HealthCondition("backup_overdue", Severity.Warning, "No backup point for 70 s. The store is down."),
            Assert.Single(health.Current()));

        isLeader = false;
        Assert.Empty(health.Current());

        isLeader = true;
        monitor.Learn(clock.Now.AddSeconds(-1));
        Assert.Empty(health.Current());
    }

    [Fact]
    public void A_point_from_a_clock_that_was_ahead_does_not_hide_an_overdue_backup()
    {
        var clock = new Clock();
        var health = new HealthConditions();
        using var meter = new BrokerMeter(new Meter("test"), new BrokerId(1));
        var monitor = new BackupMonitor(new BackupOptions(), () => true, clock, NullLogger.Instance);
        monitor.Register(health, meter);
        DateTimeOffset future = clock.Now.AddYears(1);

        // Every attempt reads the latest point again.
        monitor.Learn(future);
        clock.Advance(70);
        monitor.Learn(future);
        Assert.StartsWith("No backup point for 70 s.", Assert.Single(health.Current()).Message);

        monitor.Learn(clock.Now);
        Assert.Empty(health.Current());

        clock.Now = clock.Now.AddYears(-1);
        clock.Advance(80);
        Assert.StartsWith("No backup point for 80 s.", Assert.Single(health.Current()).Message);
    }

    private sealed class Clock : TimeProvider
    {
        private long _seconds;

        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

        public override long TimestampFrequency => 1;

        public override DateTimeOffset GetUtcNow() => Now;

        public override long GetTimestamp() => _seconds;

        public void Advance(int seconds) => (Now, _seconds) = (Now.AddSeconds(seconds), _seconds + seconds);
    }
}
