using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Tiering.Stores;

/// <summary>The store's metrics and health conditions. They are warnings, because local traffic continues.</summary>
internal static class StoreMonitor
{
    public static void Register(
        StoreStatistics statistics, StoreOwnership ownership, BrokerMeter meter, HealthConditions health)
    {
        ByOperation("broker.remote.storage.requests", null, "Requests to the store.", each => each.Requests);
        ByOperation("broker.remote.storage.errors", null, "Requests that failed or timed out.", each => each.Errors);
        ByOperation(
            "broker.remote.storage.request.time", "ms", "Total duration of the requests.",
            each => (long)each.Time.TotalMilliseconds);
        meter.Counters("broker.remote.storage.transferred", "By", "Bytes sent and received.", () => meter.By(
            "direction", [("upload", statistics.UploadedBytes), ("download", statistics.DownloadedBytes)]));
        meter.Gauge("broker.remote.storage.in.flight", null, "Requests in flight.", () => statistics.InFlight);
        meter.Gauge(
            "broker.remote.storage.owner", null, "1 if this broker may write to the store.",
            () => ownership.IsOwner ? 1 : 0);

        health.AddOwn("remote_storage_unavailable", Severity.Warning, () => statistics.Failure is { } error
            ? $"remote storage is failing, so uploads, backups and reads of tiered records may stop: {error}. "
                + "Test access with `broker config check --remote-storage`"
            : null);
        health.AddOwn("remote_storage_slow", Severity.Note, () => statistics.Slow is { } operation
            ? $"remote storage is slow: a {operation.Name()} request took more than a sixth of its timeout. "
                + "Check the store and the network to it"
            : null);
        health.AddOwn("remote_storage_not_owned", Severity.Warning, () => ownership.Problem is { } problem
            ? $"nothing is uploaded or backed up: {problem}"
            : null);

        void ByOperation(
            string name, string? unit, string text, Func<(long Requests, long Errors, TimeSpan Time), long> read) =>
            meter.Counters(name, unit, text, () => meter.By(
                "operation",
                Enum.GetValues<StoreOperation>().Select(each => (each.Name(), read(statistics.Of(each))))));
    }
}
