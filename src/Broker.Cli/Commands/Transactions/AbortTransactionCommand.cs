using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Transactions;

/// <summary><c>broker transaction abort ID</c>, or <c>--partition</c> for a hanging transaction.</summary>
internal sealed class AbortTransactionCommand : ResultCommand
{
    private readonly TransactionTarget _target;

    private readonly Option<long?> _startOffset = new("--start-offset")
    {
        Description = "With --partition: the first offset of the transaction, as `list --hanging` shows it",
    };

    private readonly Option<bool> _yes = new("--yes")
    {
        Description = "Abort. Without it, print the transaction and change nothing",
    };

    public AbortTransactionCommand()
        : base("abort", "Abort the open transaction of an id and fence its producer, or abort a hanging transaction")
    {
        _target = new TransactionTarget(this, "Abort a hanging transaction in this partition");
        Options.Add(_startOffset);
        Options.AddAll(_yes, DryRun.Option());
    }

    protected override Task<Result?> ExecuteAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        bool aborts = parsed.IsConfirmed(_yes);
        return (_target.Read(parsed), parsed.GetValue(_startOffset)) switch
        {
            (({ } id, _), null) => AbortAsync(client.Transactions, id, aborts, token),
            ((null, var partition), >= 0 and long start) =>
                AbortHangingAsync(client.Transactions, partition, new Offset(start), aborts, token),
            _ => throw new UsageException(
                "use --partition together with a --start-offset of 0 or more; `transaction list --hanging` shows both"),
        };
    }

    private static async Task<Result?> AbortAsync(
        ITransactionClient transactions, string id, bool aborts, CancellationToken token)
    {
        // Fencing would create an id that does not exist, and stop a producer that has nothing to abort.
        TransactionDescription transaction = await transactions.DescribeAsync(id, token);
        bool isOpen = transaction.State == "Ongoing";
        if (isOpen && aborts)
            await transactions.FenceAsync(id, token);

        // The producer may have committed before it was fenced, and fencing erases the outcome.
        JsonObject json = new()
        {
            ["fenced"] = isOpen && aborts,
            ["transaction"] = TransactionOutput.ForMachines(transaction),
        };
        return new(json,
        [
            .. TransactionOutput.LinesOf(transaction),
            !isOpen ? "Nothing was changed: the id has no transaction that can still be aborted."
            : aborts ? "The producer was fenced. The transaction was aborted, unless the producer committed it first."
            : "Nothing was changed. To abort the transaction and fence its producer, repeat the command with --yes.",
        ]);
    }

    private static async Task<Result?> AbortHangingAsync(
        ITransactionClient transactions, TopicPartition partition, Offset start, bool aborts, CancellationToken token)
    {
        ProducerDescription producer = await FindHangingAsync(transactions, partition, start, token);
        if (aborts)
            await transactions.ForceAbortAsync(producer, token);

        return new(
            new JsonObject { ["aborted"] = aborts, ["producer"] = TransactionOutput.ForMachines(producer) },
            TransactionOutput.TableOf([producer]),
            aborts
                ? "The transaction was aborted in this partition."
                : "Nothing was changed. To abort the transaction in this partition, repeat the command with --yes.");
    }

    private static async Task<ProducerDescription> FindHangingAsync(
        ITransactionClient transactions, TopicPartition partition, Offset start, CancellationToken token)
    {
        IReadOnlyList<ProducerDescription> found =
            await transactions.FindHangingAsync([partition], TimeSpan.Zero, token);
        if (found.FirstOrDefault(each => each.TransactionStart == start) is { } hanging)
            return hanging;

        string name = TransactionOutput.NameOf(partition);
        found = await transactions.DescribeProducersAsync(partition, token);
        if (found.FirstOrDefault(each => each.TransactionStart == start) is not { } open)
        {
            throw new IOException($"no open transaction starts at offset {start} of {name}; "
                + $"see `{Shell.Command($"broker transaction describe --partition {name}")}`");
        }

        // A marker in one partition would not keep the coordinator from committing the others.
        string? id = (await transactions.ListAsync(token)).FirstOrDefault(each => each.ProducerId == open.Id)?.Id;
        throw new IOException($"the transaction at offset {start} of {name} is not hanging: its coordinator may still "
            + "end it. Abort it in all its partitions with "
            + $"`{Shell.Command($"broker transaction abort {id ?? "ID"}")}`");
    }
}
