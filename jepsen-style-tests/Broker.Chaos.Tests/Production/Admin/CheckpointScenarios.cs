using Broker.Client;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class CheckpointScenarios
{
    private const int Checkpoints = 24;
    private const string Budget = "budget.transactional.ids.bytes";

    /// <summary>Fills a budget of the whole cluster, so it cannot run beside other scenarios.</summary>
    public static async Task CheckpointIdsAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.Root.Admin.CreateTopicAsync(name, new() { Partitions = 1 }, Token);
        await using Producer idle = run.Root.CreateProducer(new() { TransactionalId = $"{name}-idle" });
        await CommitAsync(idle);
        for (int checkpoint = 1; checkpoint <= Checkpoints; checkpoint++)
        {
            await using Producer sink = run.Root.CreateProducer(new() { TransactionalId = $"{name}-0-{checkpoint}" });
            await CommitAsync(sink);
        }

        await run.Root.BrokerConfigs.AlterAsync(null, Config(Budget, "1000"), [], Token);
        try
        {
            await ExpectAsync(true, async () => (await run.Root.Transactions.ListAsync(Token))
                .Count(each => each.Id.StartsWith($"{name}-0-", StringComparison.Ordinal)) < Checkpoints);
        }
        finally
        {
            await run.Root.BrokerConfigs.AlterAsync(null, new Dictionary<string, string?>(), [Budget], Token);
        }

        foreach (string kept in (string[])[$"{name}-idle", $"{name}-0-{Checkpoints}"])
        {
            await ExpectAsync(
                "CompleteCommit", async () => (await run.Root.Transactions.DescribeAsync(kept, Token)).State);
        }

        await CommitAsync(idle);

        async Task CommitAsync(Producer producer)
        {
            await using var transaction = await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(new() { Topic = name, Value = new byte[1] }, Token);
            await transaction.CommitAsync(Token);
        }
    }
}
