using Broker.Chaos.Workloads;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>Sends records at a steady rate, with one sender per partition.</summary>
/// <param name="stage">Its pause is the time between two records of a partition.</param>
/// <param name="throttles">Whether the rate falls to that of a slower program.</param>
internal sealed class SenderSource(
    RecordLedger ledger, Func<long> clock, Stage stage, bool throttles, Func<IRecordSender> open) : IRecordSource
{
    public Task RunAsync(CancellationToken until) =>
        Task.WhenAll(Enumerable.Range(0, ledger.Partitions).Select(async partition =>
        {
            await using IRecordSender sender = open();
            await stage.TakeTurnsAsync(
                () => throttles && ledger.IsThrottled(partition, clock())
                    ? Task.CompletedTask
                    : SendAsync(sender, partition, isWarmUp: false, until),
                until);
        }));

    public async Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token)
    {
        await using IRecordSender sender = open();
        for (int sent = 0; sent < ledger.Partitions * each; sent++)
            await SendAsync(sender, sent % ledger.Partitions, isWarmUp, token);
    }

    private async Task SendAsync(IRecordSender sender, int partition, bool isWarmUp, CancellationToken token)
    {
        long id = ledger.Send(partition, clock(), isWarmUp);
        if (await sender.SendAsync(partition, id, token))
            ledger.Acknowledge(id);
    }
}
