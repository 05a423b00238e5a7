using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads.Transactions;

/// <summary>One client of <see cref="Txn"/>, with a transactional producer and a consumer.</summary>
internal sealed class TxnClient(Stage stage, string id, ValueCounter values, KnownOffsets known) : IAsyncDisposable
{
    private readonly ClientProcess _process = stage.NewProcess();
    private readonly KeyReader _reader = new(stage, known);
    private readonly ITransactor _transactor = stage.Library.CreateTransactor(id);

    public bool IsAssigned => _reader.IsAssigned;

    /// <inheritdoc cref="KeyReader.AssignAsync"/>
    public async Task AssignAsync(ImmutableArray<int> keys)
    {
        if (await _process.DoAsync(
            Functions.Assign, new Keys(keys), async () => await _reader.AssignAsync(keys, fromBeginning: false))
            != OperationType.Ok)
        {
            await _reader.LeaveAtAsync(ImmutableDictionary<int, long>.Empty);
        }
    }

    /// <summary>What was polled in a transaction that was taken back is polled again.</summary>
    /// <param name="sendTo">Of each step the key to send to; null for a poll.</param>
    /// <param name="commit">Whether it is to be committed in the end.</param>
    public async Task TransactAsync(ImmutableArray<int?> sendTo, bool commit)
    {
        Step[] steps = [.. sendTo.Select(key => key is { } to ? new Send(to, values.Next()) : (Step)Poll.Empty)];
        ImmutableDictionary<int, long> before = _reader.Positions;
        OperationType outcome = await _process.DoAsync(
            Functions.Txn,
            new Steps([.. steps]),
            async () =>
            {
                await _transactor.TransactAsync(transaction => DoAsync(transaction, steps, commit));
                foreach (Send send in steps.OfType<Send>().Where(send => send.Offset is not null))
                {
                    known.Note(send.Key, send.Offset!.Value);
                }

                return new Steps([.. steps]);
            },
            partly: () => new Steps([.. steps]));
        if (outcome != OperationType.Ok)
        {
            await _reader.LeaveAtAsync(outcome == OperationType.Fail ? before : ImmutableDictionary<int, long>.Empty);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _reader.DisposeAsync();
        await _transactor.DisposeAsync();
    }

    /// <summary>Each step is replaced by what came of it.</summary>
    private async Task DoAsync(ITransaction transaction, Step[] steps, bool commit)
    {
        for (int at = 0; at < steps.Length; at++)
        {
            steps[at] = steps[at] is Send send
                ? send with { Offset = await transaction.SendAsync(stage.Keys[send.Key], send.Value) }
                : await _reader.PollAsync();
        }

        if (!commit)
        {
            throw new RefusedException("aborted on purpose");
        }
    }
}
