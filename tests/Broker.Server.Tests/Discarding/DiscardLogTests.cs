using Broker.Model;
using Broker.Server.Discarding;
using Broker.Server.Tests.Security;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Discarding;

public sealed class DiscardLogTests : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly AuditLines _logger = new();
    private readonly DiscardLog _log;

    public DiscardLogTests() => _log = new(_time, _logger);

    [Fact]
    public void Repeated_deletions_take_one_line_per_window_and_rule()
    {
        for (int i = 1; i <= 1000; i++)
            _log.Add("t-0", DiscardReason.RetentionTime, 2, "old rule", new Offset(2 * i));
        _log.FlushDue();
        Assert.Single(_logger.Lines);

        _time.Advance(DiscardLog.Window);
        _log.FlushDue();
        _log.Add("t-0", DiscardReason.RetentionTime, 5, "old rule", new Offset(2005));
        _log.Add("t-0", DiscardReason.RetentionTime, 1, "new rule", new Offset(2006));
        _log.Flush();

        Assert.Equal(
            [
                "t-0: deleted 2 record(s) before offset 2, reason retention_time: old rule",
                "t-0: deleted 1998 record(s) before offset 2000, reason retention_time: old rule",
                "t-0: deleted 1 record(s) before offset 2006, reason retention_time: new rule",
                "t-0: deleted 5 record(s) before offset 2005, reason retention_time: old rule",
            ],
            _logger.Lines);
        Assert.Equal(2006, _log.TotalOf(DiscardReason.RetentionTime));
    }

    [Fact]
    public void Queues_beyond_the_limit_share_a_line_until_others_are_quiet()
    {
        const int Queues = DiscardLog.MaxWindows + 100;
        for (int i = 0; i < 3 * Queues; i++)
            _log.Add($"q{i % Queues}", DiscardReason.Expired, 1, "ttl");
        Assert.Equal(DiscardLog.MaxWindows + 1, _logger.Lines.Count);
        Assert.Equal(3 * Queues, _log.TotalOf(DiscardReason.Expired));

        _log.Add("t-0", DiscardReason.RetentionSize, 1, "size");
        Assert.StartsWith("t-0:", _logger.Lines.Last());
        for (int i = 0; i < 2; i++)
        {
            _time.Advance(DiscardLog.Window);
            _log.FlushDue();
        }

        Assert.StartsWith("other queues: deleted 299 job(s)", _logger.Lines.Last());
        _log.Add("late", DiscardReason.Expired, 1, "ttl");
        Assert.StartsWith("late:", _logger.Lines.Last());
    }

    [Fact]
    public void Losses_are_listed_for_ten_minutes_and_name_a_limited_number_of_queues()
    {
        _log.Add("t-0", DiscardReason.RetentionTime, 1, "rule");
        Assert.Empty(_log.RecentLosses());
        for (int i = 0; i < DiscardLog.MaxWindows + 100; i++)
            _log.AddLoss($"q{i}", DiscardReason.Refused, 1, "cause");
        Assert.Equal(DiscardLog.MaxWindows + 1, _log.RecentLosses().Length);

        _time.Advance(DiscardLog.WarningTime / 2);
        _log.AddLoss("q7", DiscardReason.Refused, 1, "cause");
        _time.Advance(DiscardLog.WarningTime / 2);
        _log.FlushDue();
        Assert.Equal("q7", Assert.Single(_log.RecentLosses()).Resource?.Name);
    }

    public void Dispose() => _logger.Dispose();
}
