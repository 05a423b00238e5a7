using System.Globalization;
using Broker.Server.Health;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Reports a wrong system clock in the log, in health and in metrics.</summary>
internal sealed partial class ClockMonitor
{
    private readonly ILogger _logger;
    private volatile Status _status = new(TimeSpan.Zero, TimeSpan.Zero);

    public ClockMonitor(HealthConditions health, BrokerMeter meter, ILogger logger)
    {
        _logger = logger;
        health.AddOwn("clock_skew", Severity.Note, () => _status.Problem);
        meter.Gauge(
            "broker.clock.skew", "s", "How far the system clock is ahead of the cluster time; negative if behind.",
            () => (long)_status.Skew.TotalSeconds);
        meter.Gauge(
            "broker.clock.uncertainty", "s", "How far the clocks differ while no majority agrees on the time, or 0.",
            () => (long)_status.Uncertainty.TotalSeconds);
    }

    /// <summary>One caller at a time.</summary>
    public void Update(TimeSpan skew, TimeSpan uncertainty)
    {
        (Status before, Status now) = (_status, new Status(skew, uncertainty));
        _status = now;
        if ((now.IsSkewed, now.IsUncertain) == (before.IsSkewed, before.IsUncertain))
            return;

        if (now.Problem is { } problem)
            LogSkew(problem);
        else
            LogAgreed();
    }

    [LoggerMessage(2762, LogLevel.Warning,
        "Waiting to compare clocks with a majority of the brokers. Check that their peer ports are reachable")]
    public partial void LogWaiting();

    [LoggerMessage(2760, LogLevel.Warning, "Clock skew. {Problem}")]
    private partial void LogSkew(string problem);

    [LoggerMessage(2761, LogLevel.Information, "The system clock agrees with the cluster time again")]
    private partial void LogAgreed();

    private sealed record Status(TimeSpan Skew, TimeSpan Uncertainty)
    {
        public bool IsSkewed => Skew.Duration() > ClockAgreement.MaxSkew;

        public bool IsUncertain => Uncertainty > ClockAgreement.MaxSkew;

        public string? Problem => this switch
        {
            { IsUncertain: true } =>
                $"The time is uncertain by {Format(Uncertainty)}: no majority of the brokers is running or agrees "
                + "on it. Expiry and queue delays use the earliest time. Start the others, or check NTP on all.",
            { IsSkewed: true } =>
                $"The system clock is {Format(Skew.Duration())} {(Skew > TimeSpan.Zero ? "ahead of" : "behind")} the "
                + "cluster time, which the broker uses instead. Check NTP on its host.",
            _ => null,
        };

        private static string Format(TimeSpan span) => span switch
        {
            { TotalDays: >= 2 } => string.Create(CultureInfo.InvariantCulture, $"{span.TotalDays:0.#} days"),
            { TotalHours: >= 1 } => string.Create(CultureInfo.InvariantCulture, $"{span.TotalHours:0.#} h"),
            _ => string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0} s"),
        };
    }
}
