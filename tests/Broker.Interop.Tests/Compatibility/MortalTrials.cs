using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Readers;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>
/// A broker is killed meanwhile: it leads some of the partitions, and coordinates the group and the transactions.
/// </summary>
internal static class MortalTrials
{
    public const string Transfer = "transaction coordinator failover";

    private const int Partitions = 3;
    private const int BatchSize = 20;
    private const int BatchesBehind = 6;

    public static IEnumerable<Capability> All { get; } =
    [
        new("partition leader failover", WriteOnAsync),
        new("group coordinator failover", ReadOnAsync),
        new(Transfer, TransferOnAsync),
    ];

    private static async Task WriteOnAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 0);
        List<string>[] written = [.. Enumerable.Range(0, Partitions).Select(_ => new List<string>())];
        bool isIdempotent = trial.Client.CanBeIdempotent;
        for (int turn = 0, behind = 0; behind < BatchesBehind; turn++)
        {
            int partition = turn % Partitions;
            ClientRecord[] batch = [.. Enumerable.Range(0, BatchSize).Select(
                i => new ClientRecord(partition, "key", $"value {i} of {turn}", Trial.TimeOf(turn), ""))];
            await trial.Client.ProduceAsync(trial.Topic, batch, new ProduceSettings(Idempotent: isIdempotent));
            written[partition].AddRange(batch.Select(record => record.Value));
            if (turn == Partitions)
                trial.AtWork();
            behind += trial.HasLostBroker ? 1 : 0;
        }

        for (int partition = 0; partition < Partitions; partition++)
        {
            PartitionOffsets ends = await trial.InsistAsync(
                () => trial.Witness.OffsetsAsync(trial.Topic, partition, 0));
            int end = (int)ends.Latest;
            IEnumerable<string> found = (await trial.Witness.ConsumeAsync(trial.Topic, partition, 0, end))
                .Select(each => each.Record.Value);

            // Without idempotence a retry may write twice, and behind what came later.
            if (isIdempotent)
                Assert.Equal(written[partition], found);
            else
                Assert.Equal(written[partition].Order(), found.Distinct().Order());
        }
    }

    /// <summary>What one member has committed is read by none that comes after it.</summary>
    private static async Task ReadOnAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 5);
        using (Reader one = await trial.ReadAsync(commitsAlone: trial.Client is KcatClient))
        {
            await Reader.UntilAsync("all records", () => Distinct(one) == 5 * Partitions, one);
            await CommitAsync(trial, one, 5);
            await trial.LoseBrokerAsync(one);

            await trial.AddAsync(trial.Topic, Partitions, 5);
            await Reader.UntilAsync("what came behind it", () => Distinct(one) == 10 * Partitions, one);
            await CommitAsync(trial, one, 10);
        }

        using Reader two = await trial.ReadAsync();
        await Reader.UntilAsync("the work of the first", () => two.Assigned.Count == Partitions, two);
        await trial.AddAsync(trial.Topic, Partitions, 1);
        await Reader.UntilAsync("one record more", () => Distinct(two) >= Partitions, two);
        Assert.All(two.Read, record => Assert.Equal(10, record.Offset));
    }

    /// <summary>
    /// What is read, what is written for it and the place behind it are one transaction: one that is broken, done twice
    /// or lost is seen in what was written.
    /// </summary>
    private static async Task TransferOnAsync(Trial trial)
    {
        await trial.FillAsync(1, 0);
        string to = await trial.FillAsync(Partitions, 0, "-copy");
        using IDisposable worker = await trial.TransferAsync(to);
        var written = new List<string>();
        for (int behind = 0; behind < BatchesBehind; behind += trial.HasLostBroker ? 1 : 0)
        {
            ClientRecord[] batch = [.. Enumerable.Range(written.Count, BatchSize).Select(
                i => new ClientRecord(0, $"key {i}", $"value {i}", Trial.TimeOf(i), ""))];
            await trial.Witness.ProduceAsync(trial.Topic, batch, new ProduceSettings(Idempotent: true));
            written.AddRange(batch.Select(record => record.Value));
            await trial.CommittedAsync(0, written.Count);
            trial.AtWork();
        }

        Assert.Equal(
            written.Select(value => $"{value}!").Order(),
            trial.Witness.ReadCommitted(to, Partitions, written.Count));
    }

    private static int Distinct(Reader reader) => reader.Read.Distinct().Count();

    private static async Task CommitAsync(Trial trial, Reader reader, long offset)
    {
        for (int partition = 0; partition < Partitions; partition++)
            await trial.CommitAsync(reader, partition, offset);
    }
}
