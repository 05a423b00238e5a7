using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Chaos.Checkers;

namespace Broker.Chaos.Reports;

/// <summary>A run's results for scripts.</summary>
internal static class VerdictJson
{
    private static readonly JsonSerializerOptions Options =
        new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Write(Report report, string folder) => new JsonObject
    {
        ["valid"] = report.Verdict.IsValid,
        ["verdict"] = Text.Of(report.Verdict.Outcome),
        ["record"] = report.Facts.Trace is { } trace ? Write(trace) : null,
        ["workload"] = report.Facts.Workload,
        ["faults"] = Array(report.Facts.Faults, name => name),
        ["nodes"] = report.Facts.Nodes,
        ["client"] = report.Facts.Client,
        ["seed"] = report.Facts.Seed,
        ["command"] = report.Facts.Command,
        ["report"] = Path.Combine(folder, ReportFolder.PageName),
        ["operations"] = report.History.Completions.Count(),
        ["recordsFed"] = report.Facts.Fed,
        ["failedCommands"] = Array(report.Facts.FailedCommands ?? [], runs => new JsonObject
        {
            ["option"] = runs.Option,
            ["runs"] = runs.Count,
            ["failed"] = runs.Failed,
            ["lastError"] = runs.LastError,
        }),
        ["failover"] = Array(report.Failovers, Write),
        ["findings"] = Array(report.Verdict.Findings, Write),
        ["checked"] = Array(report.Verdict.Checked, name => name),
        ["notChecked"] = Array(
            report.Verdict.Skipped, each => new JsonObject { ["name"] = each.Name, ["reason"] = each.Reason }),
        ["injections"] = Array(report.Faults, fault => new JsonObject
        {
            ["fault"] = fault.Name,
            ["target"] = fault.Victims,
            ["effects"] = Array(fault.Effects, effect => effect),
        }),
        ["coverage"] = Array(report.Exercises, each => new JsonObject
        {
            ["name"] = each.Name,
            ["times"] = each.Times,
            ["remedy"] = each.Times == 0 ? each.Remedy : null,
        }),
    }.ToJsonString(Options);

    private static JsonObject Write(RecordTrace trace) => new()
    {
        ["id"] = trace.Id,
        ["anomaly"] = trace.Anomaly,
        ["history"] = Array(trace.Steps, step => new JsonObject
        {
            ["timeMs"] = step.Time / 1_000_000,
            ["event"] = step.Event,
            ["detail"] = step.Detail,
        }),
        ["log"] = Array(trace.Log?.Lines ?? [], line => new JsonObject
        {
            ["file"] = line.File,
            ["line"] = line.Number,
            ["text"] = line.Text,
        }),
        ["note"] = trace.Note,
        ["likelyCause"] = trace.Cause,
        ["fix"] = trace.Fix,
        ["recordsAffected"] = trace.Affected,
        ["recordsExplained"] = trace.Explained,
    };

    private static JsonNode Write(FailoverRow row) => new JsonObject
    {
        ["fault"] = row.Fault,
        ["times"] = row.Times,
        ["p50Ms"] = row.Total.P50.TotalMilliseconds,
        ["p99Ms"] = row.Total.P99.TotalMilliseconds,
        ["maxMs"] = row.Total.Max.TotalMilliseconds,
        ["failoverP50Ms"] = row.Failover.P50.TotalMilliseconds,
        ["failoverP99Ms"] = row.Failover.P99.TotalMilliseconds,
        ["failoverMaxMs"] = row.Failover.Max.TotalMilliseconds,
        ["maxWithoutMajorityMs"] = row.WithoutMajority.TotalMilliseconds,
        ["maxRecordDelayMs"] = row.Delay?.TotalMilliseconds,
    };

    private static JsonNode Write(Finding finding) => new JsonObject
    {
        ["name"] = finding.Name,
        ["count"] = finding.Count,
        ["allowed"] = finding.Allowed,
        ["inconclusive"] = finding is { IsError: true, Allowed: null },
        ["examples"] = Array(finding.Examples, anomaly => new JsonObject
        {
            ["what"] = anomaly.What,
            ["operations"] = Array(anomaly.Proof, operation => operation.Index),
        }),
    };

    private static JsonArray Array<T>(IEnumerable<T> items, Func<T, JsonNode?> write) =>
        new(items.Select(write).ToArray());
}
