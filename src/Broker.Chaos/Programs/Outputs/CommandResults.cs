using Broker.Chaos.Clusters;

namespace Broker.Chaos.Programs.Outputs;

/// <summary>The ids that the user's command prints. Its latest output counts, in any order.</summary>
internal sealed class CommandResults : IResultReader, IDisposable
{
    private readonly RecordLedger _ledger;
    private readonly UserCommand _command;

    public CommandResults(RecordLedger ledger, Func<long> clock, UserCommand command, RecordIds ids)
    {
        (_ledger, _command) = (ledger, command);
        Query = new(command, clock, (lines, started) =>
        {
            long?[] found = Array.ConvertAll(lines, ids.FindInLine);
            if (Array.IndexOf(found, null) is var invalid and >= 0)
                return $"printed {RecordIds.Quote(lines[invalid])}; it must print one id on each line, and no header";
            ledger.Recount(found.Select(id => id!.Value), clock());
            ReadAt = started;
            return null;
        });
    }

    public IdQuery Query { get; }

    /// <summary>When the last successful run of the command started.</summary>
    public long ReadAt { get; private set; }

    public bool HasFailed => _command.Failure is not null;

    /// <summary>The command may fail now, for example because the program has not created its table yet.</summary>
    /// <exception cref="ClusterException">There are results of an earlier run, which would hide losses.</exception>
    public async Task RequireEmptyAsync(CancellationToken token)
    {
        await Query.TryAsync(token);
        ThrowIfStale();
    }

    /// <inheritdoc cref="RequireEmptyAsync" path="/exception"/>
    public void ThrowIfStale()
    {
        if (_ledger.UnexpectedExamples is [var example, ..])
        {
            throw new ClusterException(
                $"{example}, which was not fed; delete the results of earlier runs, and print the input records' ids");
        }
    }

    public Task RunAsync(CancellationToken until) => Query.PollAsync(until);

    // If the command queries the program, it fails now, and its output from just before the stop counts.
    public Task FinishAsync(CancellationToken token) => Query.TryAsync(token);

    public void Dispose() => Query.Dispose();
}
