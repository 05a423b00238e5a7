using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>Records go in as they are, and are found.</summary>
internal static class RecordTrials
{
    public static IEnumerable<Capability> All { get; } =
    [
        new("keys, values and headers", trial => WriteAsync(trial, new ProduceSettings())),
        .. new[] { "gzip", "snappy", "lz4", "zstd" }.Select(codec =>
            new Capability($"compression with {codec}", trial => WriteAsync(trial, new ProduceSettings(Codec: codec)))),
        new("idempotent writes", trial => WriteAsync(trial, new ProduceSettings(Idempotent: true))),
        new("offset lookup by timestamp", FindByTimeAsync),
        new("transactions", TransactAsync),
        new("consume-transform-produce", TransferAsync),
    ];

    private static async Task WriteAsync(Trial trial, ProduceSettings settings)
    {
        await trial.FillAsync(1, 0);
        ClientRecord[] records = [.. Enumerable.Range(0, 50).Select(
            i => new ClientRecord(0, $"key-{i}", $"value {i}: päckchen", Trial.TimeOf(i), "origin=test;n=1"))];
        await trial.Client.ProduceAsync(trial.Topic, records[..25], settings);
        await trial.LoseBrokerAsync();
        await trial.Client.ProduceAsync(trial.Topic, records[25..], settings);

        IReadOnlyList<PlacedRecord> found = await trial.Witness.ConsumeAsync(trial.Topic, 0, 0, records.Length);
        Assert.Equal(records.Select(Content), found.Select(each => Content(each.Record)));

        // kcat can't say when a record was made.
        static (string?, string, string) Content(ClientRecord record) => (record.Key, record.Value, record.Headers);
    }

    private static async Task FindByTimeAsync(Trial trial)
    {
        await trial.FillAsync(1, 10);
        await trial.LoseBrokerAsync();

        Assert.Equal(
            new PartitionOffsets(0, 10, 4),
            await trial.InsistAsync(() => trial.Client.OffsetsAsync(trial.Topic, 0, Trial.TimeOf(4))));
    }

    private static async Task TransactAsync(Trial trial)
    {
        await trial.FillAsync(1, 0);
        string id = StockClients.TransferIdOf(trial.Group);
        await trial.Client.TransactAsync(trial.Topic, id, [(["a", "b"], true), (["c"], false)]);
        await trial.LoseBrokerAsync();
        await trial.InsistAsync(() => trial.Client.TransactAsync(trial.Topic, id, [(["d"], true)]));

        await trial.HoldsAsync(trial.Topic, "a", "b", "d");
    }

    private static async Task TransferAsync(Trial trial)
    {
        await trial.FillAsync(1, 3);
        string to = await trial.FillAsync(1, 0, "-copy");
        using IDisposable worker = await trial.TransferAsync(to);

        await trial.CommittedAsync(0, 3);
        await trial.LoseBrokerAsync();
        await trial.AddAsync(trial.Topic, 1, 2);
        await trial.CommittedAsync(0, 5);
        await trial.HoldsAsync(to, "value 0!", "value 1!", "value 2!", "value 0!", "value 1!");
    }
}
