using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Transactions;

/// <summary><c>broker transaction describe ID</c>, or <c>--partition</c> for a partition's producers.</summary>
internal sealed class DescribeTransactionCommand : ResultCommand
{
    private readonly TransactionTarget _target;

    public DescribeTransactionCommand()
        : base("describe", "Show the current or last transaction of an id, or the producers of a partition")
    {
        _target = new TransactionTarget(this, "Show this partition's producers and their open transactions");
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string? id, TopicPartition partition) = _target.Read(parsed);
        if (id is not null)
        {
            TransactionDescription transaction = await client.Transactions.DescribeAsync(id, token);
            return new(TransactionOutput.ForMachines(transaction), TransactionOutput.LinesOf(transaction));
        }

        IReadOnlyList<ProducerDescription> producers =
            await client.Transactions.DescribeProducersAsync(partition, token);
        return new(
            new JsonObject { ["producers"] = producers.Select(TransactionOutput.ForMachines).ToJson() },
            TransactionOutput.TableOf(producers));
    }
}
