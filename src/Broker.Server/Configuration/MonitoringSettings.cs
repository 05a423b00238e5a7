namespace Broker.Server.Configuration;

/// <summary>The settings of log output and metrics.</summary>
internal static class MonitoringSettings
{
    public static readonly Setting<LogFormat> Format = SettingKind.Choice(
        "logging.format", LogFormat.Text, "The format of log messages on standard output.");

    private static readonly MetricsOptions Defaults = new();

    private static readonly Setting<int> MaxSeries = SettingKind.Integer(
        "metrics.max.series", Defaults.MaxSeries, 0, 5000,
        "The most series of one per-topic or per-group [metric](metrics.md). The rest are summed.");

    private static readonly Setting<string> OtlpEndpoint = new(
        "metrics.otlp.endpoint", "", "a URL such as http://localhost:4318, or empty",
        "The OpenTelemetry collector that metrics are pushed to.", text => text == "" || IsUrl(text) ? text : null);

    private static readonly Setting<string> OtlpProtocol = SettingKind.Choice(
        "metrics.otlp.protocol", Defaults.OtlpProtocol, ["http/protobuf", "grpc"], "The protocol of that endpoint.");

    private static readonly Setting<TimeSpan> OtlpInterval = SettingKind.Milliseconds(
        "metrics.otlp.interval.ms", (long)Defaults.OtlpInterval.TotalMilliseconds, 100, 3_600_000,
        "The time between OTLP exports.");

    public static IReadOnlyList<SettingDefinition> All { get; } =
        [Format, MaxSeries, OtlpEndpoint, OtlpProtocol, OtlpInterval];

    public static MetricsOptions Read(SettingValues values) => new()
    {
        MaxSeries = values.Get(MaxSeries),
        OtlpEndpoint = values.Get(OtlpEndpoint) ?? "",
        OtlpProtocol = values.Get(OtlpProtocol) ?? Defaults.OtlpProtocol,
        OtlpInterval = values.Get(OtlpInterval),
    };

    private static bool IsUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https";
}
