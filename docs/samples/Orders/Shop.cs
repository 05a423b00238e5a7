using System.Diagnostics;
using Broker.Client;
using Broker.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders;

/// <summary>Runs the services on a temporary cluster, injects the faults and checks the payments.</summary>
internal sealed class Shop(TestCluster cluster, IServiceProvider services, ServiceProcess[] workers)
{
    private const int Partitions = 6;
    private const double BarWidth = 34;

    private readonly BrokerClient _client = services.GetRequiredService<BrokerClient>();
    private readonly Analytics _analytics = services.GetRequiredService<Analytics>();

    public static async Task<int> RunAsync(int count, double rate, CancellationToken token)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("orders-");
        try
        {
            return await RunAsync(folder.FullName, count, rate, token) ? 0 : 1;
        }
        finally
        {
            SqliteConnection.ClearAllPools();
            folder.Delete(recursive: true);
        }
    }

    public static async Task CreateDatabasesAsync(string folder, CancellationToken token)
    {
        await using OrdersDb orders = OrdersDb.InFolder(folder);
        await using PaymentsDb payments = new(folder);
        await orders.Database.EnsureCreatedAsync(token);
        await payments.Database.EnsureCreatedAsync(token);
    }

    private static async Task<bool> RunAsync(string folder, int count, double rate, CancellationToken token)
    {
        Console.WriteLine($"Starting three brokers, and three workers that each pay {rate} orders per second...");
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Settings = { ["group.consumer.session.timeout.ms"] = "3000" } }, token);
        await cluster.CreateTopicAsync(Order.Topic, Partitions, token);
        await cluster.CreateTopicAsync(Payment.Topic, Partitions, token);
        await CreateDatabasesAsync(folder, token);
        await using OrdersDb orders = OrdersDb.InFolder(folder);

        HostApplicationBuilder builder = ServiceDefaults.CreateBuilder();
        builder.Configuration[$"ConnectionStrings:{ServiceDefaults.Cluster}"] = cluster.BootstrapServers;
        using IHost host = Audit.BuildHost(builder);
        await host.StartAsync(token);

        using ServiceProcess first = StartWorker(1), second = StartWorker(2), third = StartWorker(3);
        Shop shop = new(cluster, host.Services, [first, second, third]);
        await shop.WaitForWorkersAsync(token);

        using ServiceProcess killed = StartOrderService();
        await WaitForOrdersAsync(killed, (count + 2) / 3);
        killed.Kill();
        Console.WriteLine($"  ✗ The order service is killed (SIGKILL) after {orders.Orders.Count():N0} orders.");
        using ServiceProcess restarted = StartOrderService();
        await WaitForOrdersAsync(restarted, count);
        Console.WriteLine($"  • It has restarted, and {count:N0} orders are saved.");

        await shop.WatchAsync(count, timeoutSeconds: 90 + (2.0 * count / rate), token);
        await host.StopAsync(token);
        return Audit.Check(folder, shop._analytics);

        ServiceProcess StartWorker(int number) =>
            new($"payment-{number}", cluster.BootstrapServers, "worker", folder, "--rate", $"{rate}");

        ServiceProcess StartOrderService() =>
            new("the order service", cluster.BootstrapServers, "order-service", folder, "--orders", $"{count}");

        async Task WaitForOrdersAsync(ServiceProcess service, int saved)
        {
            while (await orders.Orders.CountAsync(token) < saved)
            {
                service.ThrowIfFailed();
                await Task.Delay(20, token);
            }
        }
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

    private async Task WatchAsync(int count, double timeoutSeconds, CancellationToken token)
    {
        Console.WriteLine("\n   time  analytics     paid  waiting");
        var watch = Stopwatch.StartNew();
        TestBroker? killed = null;
        bool isDone = false;
        for (int tick = 0; !isDone && watch.Elapsed.TotalSeconds < timeoutSeconds; tick++)
        {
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
}
