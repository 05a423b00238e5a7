using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Transactions;

/// <summary><c>broker transaction list</c></summary>
internal sealed class ListTransactionsCommand : ResultCommand
{
    /// <summary>The default of <c>transaction.max.timeout.ms</c>, which no live transaction outlasts.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(15);

    private readonly Option<bool> _open = new("--open") { Description = "Only ids whose transaction has not ended" };

    private readonly Option<bool> _hanging = new("--hanging")
    {
        Description = "Search the partitions for open transactions that no coordinator will end",
    };

    private readonly Option<string?> _olderThan = new("--older-than")
    {
        Description = "Only open transactions that began this long ago, such as 30s or 5m. With --hanging: whose "
            + "producer has been idle that long; default 15m",
    };

    private readonly Option<string?> _topic = new("--topic") { Description = "With --hanging: search only this topic" };

    public ListTransactionsCommand()
        : base("list", "List transactional ids with their states, or hanging transactions")
    {
        Options.Add(_open);
        Options.Add(_hanging);
        Options.Add(_olderThan);
        Options.Add(_topic);
    }

    protected override Task<Result?> ExecuteAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TimeSpan? age = parsed.GetDuration(_olderThan, allowsZero: true);
        if (parsed.GetValue(_hanging))
            return ListHangingAsync(client, parsed.GetValue(_topic), age ?? MaxTimeout, token);
        return parsed.GetValue(_topic) is null
            ? ListIdsAsync(client, parsed.GetValue(_open) ? age ?? TimeSpan.Zero : age, token)
            : throw new UsageException("--topic needs --hanging");
    }

    /// <param name="minAge">Null to include the ids that have no open transaction.</param>
    private static async Task<Result?> ListIdsAsync(BrokerClient client, TimeSpan? minAge, CancellationToken token)
    {
        List<TransactionListing> listed = [];
        foreach (TransactionListing each in await client.Transactions.ListAsync(token))
        {
            if (minAge is not { } age || (IsOpen(each.State) && await HasLastedAsync(client, each.Id, age, token)))
                listed.Add(each);
        }

        return new(new JsonObject { ["transactions"] = listed.Select(ForMachines).ToJson() }, new TextTable(
            ["TRANSACTIONAL ID", "STATE", "PRODUCER ID"],
            listed.Select(each => (string[])[each.Id, each.State, each.ProducerId.ToString()])));
    }

    private static async Task<Result?> ListHangingAsync(
        BrokerClient client, string? topic, TimeSpan minIdle, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = topic is null
            ? await client.Admin.ListTopicsAsync(token)
            : [await client.Admin.DescribeTopicAsync(topic, token)];
        IReadOnlyList<ProducerDescription> hanging = await client.Transactions.FindHangingAsync(
            topics.SelectMany(each => each.Partitions.Select((_, index) => new TopicPartition(each.Name, index))),
            minIdle,
            token);
        return new(
            new JsonObject { ["hanging"] = hanging.Select(TransactionOutput.ForMachines).ToJson() },
            hanging.Count > 0
                ? TransactionOutput.TableOf(hanging)
                : $"no hanging transaction has been idle for {(long)minIdle.TotalSeconds} s or more");
    }

    private static bool IsOpen(string state) => state is not ("Empty" or "CompleteCommit" or "CompleteAbort" or "Dead");

    private static async Task<bool> HasLastedAsync(
        BrokerClient client, string id, TimeSpan age, CancellationToken token)
    {
        try
        {
            return age == TimeSpan.Zero || (await client.Transactions.DescribeAsync(id, token) is var transaction
                && IsOpen(transaction.State) && TimeProvider.System.GetUtcNow() - transaction.StartTime >= age);
        }
        catch (RequestException e) when (e.Code == ErrorCode.TransactionalIdNotFound)
        {
            return false;
        }
    }

    private static JsonObject ForMachines(TransactionListing transaction) => new()
    {
        ["id"] = transaction.Id,
        ["state"] = transaction.State,
        ["producerId"] = transaction.ProducerId.Value,
    };
}
