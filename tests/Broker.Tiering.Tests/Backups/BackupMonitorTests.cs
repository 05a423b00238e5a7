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

        clock.Now += TimeSpan.FromSeconds(60);
        monitor.Failed("The store is down.");
        Assert.Empty(health.Current());

        clock.Now += TimeSpan.FromSeconds(10);
        Assert.Equal(
            new HealthCondition("backup_overdue", Severity.Warning, "No backup point for 70 s. The store is down."),
            Assert.Single(health.Current()));

        isLeader = false;
        Assert.Empty(health.Current());

        isLeader = true;
        monitor.Learn(clock.Now.AddSeconds(-1));
        Assert.Empty(health.Current());
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
