using System.Diagnostics;
using Broker.Client;
using Broker.Client.Hosting;
using Broker.Model;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders;

/// <summary>Runs the services on a temporary cluster, injects the faults and checks the payments.</summary>
internal sealed class Shop(TestCluster cluster, IServiceProvider services, WorkerProcess[] workers)
{
    private const int Partitions = 6;
    private const double BarWidth = 34;

    private readonly BrokerClient _client = services.GetRequiredService<BrokerClient>();
    private readonly Analytics _analytics = services.GetRequiredService<Analytics>();

    public static async Task<int> RunAsync(int count, double rate, CancellationToken token)
    {
        Console.WriteLine($"Starting three brokers, and three workers that each pay {rate} orders per second...");
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["group.consumer.session.timeout.ms"] = "3000" } }, token);
        await cluster.CreateTopicAsync(Order.Topic, Partitions, token);
        await cluster.CreateTopicAsync(Payment.Topic, Partitions, token);

        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<Analytics>().AddBroker(cluster.BootstrapServers)
            .AddSerde(Order.Serde)
            .AddSerde(Payment.Serde)
            .AddProducer<string, Order>()
            .AddHandler<string, Order, Analytics>(Order.Topic, "analytics")
            .AddHandler<string, Payment, Analytics>(Payment.Topic, "ledger");
        using IHost host = builder.Build();
        await host.StartAsync(token);

        using WorkerProcess first = Start("payment-1"), second = Start("payment-2"), third = Start("payment-3");
        Shop shop = new(cluster, host.Services, [first, second, third]);
        await shop.WaitForWorkersAsync(token);
        Order[] orders = await shop.PlaceOrdersAsync(count, token);
        await shop.WatchAsync(count, timeoutSeconds: 90 + (2.0 * count / rate), token);
        await host.StopAsync(token);
        return await shop.AuditAsync(orders, token) ? 0 : 1;

        WorkerProcess Start(string name) => new(name, cluster.BootstrapServers, rate);
    }

    private async Task WaitForWorkersAsync(CancellationToken token)
    {
        while (!(await _client.Groups.ListAsync(token)).Groups.Any(group => group.Id == PaymentWorker.Group)
            || (await _client.Groups.DescribeAsync(PaymentWorker.Group, token)).Members
                .Count(member => member.Assigned is { Count: > 0 }) < workers.Length)
        {
            Array.ForEach(workers, worker => worker.ThrowIfFailed());
            await Task.Delay(100, token);
        }
    }

    private async Task<Order[]> PlaceOrdersAsync(int count, CancellationToken token)
    {
        Random prices = new(count);
        Order[] orders = [.. Enumerable.Range(1, count).Select(n => new Order($"order-{n}", prices.Next(500, 20_000)))];
        var producer = services.GetRequiredService<IBrokerProducer<string, Order>>();
        var watch = Stopwatch.StartNew();
        foreach (Order order in orders)
            await producer.PostAsync(Order.Topic, order.Id, order, token);
        await producer.FlushAsync(token);
        Console.WriteLine($"  • {count:N0} orders were acknowledged in {watch.ElapsedMilliseconds} ms.");
        return orders;
    }

    private async Task WatchAsync(int count, double timeoutSeconds, CancellationToken token)
    {
        Console.WriteLine("\n   time  analytics     paid  waiting");
        var watch = Stopwatch.StartNew();
        TestBroker? killed = null;
        bool isDone = false;
        for (int tick = 0; !isDone && watch.Elapsed.TotalSeconds < timeoutSeconds; tick++)
        {
            // Sampled before the pause, so that a kill falls inside the next transaction.
            (int ordered, int paid) = (_analytics.Ordered, _analytics.Paid);
            await Task.Delay(100, token);
            Array.ForEach(workers, worker => worker.ThrowIfFailed());
            isDone = paid == count && ordered == count;
            string bar = new('█', (int)Math.Ceiling((count - paid) * BarWidth / count));
            if (tick % 10 == 0 || isDone)
                Console.WriteLine($"{watch.Elapsed.TotalSeconds,5:F0} s {ordered,10} {paid,8} {count - paid,8} {bar}");

            if (!workers[1].IsKilled && paid > count / 4)
            {
                workers[1].Kill();
                Console.WriteLine($"  ✗ {workers[1].Name} is killed (SIGKILL). The other workers take its partitions.");
            }

            if (killed is null && paid > count / 2)
            {
                killed = await cluster.KillLeaderAsync(Payment.Topic, token: token);
                Console.WriteLine($"  ✗ Broker {killed.Id} is killed. Its partitions elect new leaders.");
            }
        }
    }

    private async Task<bool> AuditAsync(Order[] orders, CancellationToken token)
    {
        List<Order> paid = await ReadPaidOrdersAsync(Isolation.ReadCommitted, token);
        int aborted = (await ReadPaidOrdersAsync(Isolation.ReadUncommitted, token)).Count - paid.Count;
        int unpaid = orders.Except(paid).Count(), extra = paid.Count - (orders.Length - unpaid);
        if (unpaid > 0 || extra > 0 || _analytics.Ordered != orders.Length)
        {
            Console.Error.WriteLine(
                $"FAILED: {unpaid} unpaid orders, {extra} extra payments, {_analytics.Ordered} orders in analytics.");
            return false;
        }

        Console.WriteLine($"\n  • Payments that were aborted with their transaction and made again: {aborted}.");
        Console.WriteLine($"  ✓ Every order was paid, and none twice: {paid.Sum(order => order.Cents) / 100m:N2} €.");
        Console.WriteLine($"  ✓ Analytics got all {_analytics.Ordered:N0} orders too.");
        return true;
    }

    private async Task<List<Order>> ReadPaidOrdersAsync(Isolation isolation, CancellationToken token)
    {
        await using var consumer =
            _client.CreateConsumer<string, Payment>(new() { Isolation = isolation }, values: Payment.Serde);
        Dictionary<TopicPartition, Offset> ends = [];
        foreach (var partition in Enumerable.Range(0, Partitions).Select(n => new TopicPartition(Payment.Topic, n)))
            ends[partition] = await consumer.ResolveAsync(partition, StartPosition.Latest, token);
        await consumer.AssignAsync(ends.Keys, token);
        return await consumer.ReadUntilAsync(ends, token).Select(record => record.Value.Order).ToListAsync(token);
    }
}
