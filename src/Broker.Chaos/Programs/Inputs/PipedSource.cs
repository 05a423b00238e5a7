using System.IO.Pipes;
using System.Text;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>
/// Writes one line per record to the standard input of the user's command. The input ends after a few seconds, and exit
/// code 0 acknowledges all its lines, so an ordinary tool needs no protocol for acknowledgements.
/// </summary>
/// <param name="interval">The time between two records.</param>
internal sealed class PipedSource(
    RecordLedger ledger, Func<long> clock, UserCommand command, RecordIds ids, TimeSpan interval, bool throttles)
    : IRecordSource
{
    private static readonly TimeSpan BatchTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Added to each id.</summary>
    public long Offset { get; init; }

    public async Task RunAsync(CancellationToken until)
    {
        while (await Deadline.SleepAsync(command.LastError is null ? TimeSpan.Zero : RetryDelay, until)
            && command.Failure is null)
        {
            // The last batch must be acknowledged too, or losses in the last fault would not count.
            using CancellationTokenSource abandon = new();
            await using CancellationTokenRegistration last = until.Register(() => abandon.CancelAfter(2 * BatchTime));
            await SendBatchAsync(count: null, isWarmUp: false, abandon.Token);
        }
    }

    public Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token) =>
        SendBatchAsync(each, isWarmUp, token);

    /// <param name="count">Null to send at the steady rate for <see cref="BatchTime"/>.</param>
    private async Task SendBatchAsync(int? count, bool isWarmUp, CancellationToken token)
    {
        await using AnonymousPipeServerStream pipe = new(PipeDirection.Out);
        await using AnonymousPipeClientStream unread = new(PipeDirection.In, pipe.ClientSafePipeHandle);
        string path = $"/proc/{Environment.ProcessId}/fd/{pipe.GetClientHandleAsString()}";
        using CancellationTokenSource exit = CancellationTokenSource.CreateLinkedTokenSource(token);
        List<long> sent = [];
        Task writing = WriteAsync();

        // A command that does not read would block the writes, so the batch time also starts its timeout.
        Task<byte[]?> running =
            command.RunAsync(token, input: (path, Task.WhenAny(writing, Task.Delay(BatchTime, exit.Token))));
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await exit.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (await running is null)
            return;
        token.ThrowIfCancellationRequested();
        if (writing.IsCompletedSuccessfully && unread.ReadByte() < 0)
            sent.ForEach(ledger.Acknowledge);
        else
            command.GiveUp("did not read all of its input; to run it for each record, use {id} in it");

        async Task WriteAsync()
        {
            using PeriodicTimer timer = new(interval);
            long end = clock() + (long)BatchTime.TotalNanoseconds;
            while (count is null ? await timer.WaitForNextTickAsync(exit.Token) && clock() < end : sent.Count < count)
            {
                if (count is null && throttles && ledger.IsThrottled(0, clock()))
                    continue;
                sent.Add(ledger.Send(0, clock(), isWarmUp));
                await pipe.WriteAsync(Encoding.UTF8.GetBytes($"{ids.LineOf(Offset + sent[^1])}\n"), exit.Token);
            }

            await pipe.DisposeAsync();
        }
    }
}
