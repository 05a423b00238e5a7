using System.Globalization;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.State;
using Streamiz.Kafka.Net.State.Supplier;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

namespace StreamProcessing;

/// <summary>Joins orders with their payments, and sums the revenue of each shop per minute, exactly once.</summary>
public static class Revenue
{
    /// <summary>Key: order id. Value: shop.</summary>
    public const string Orders = "orders";

    /// <summary>Key: order id. Value: amount in cents.</summary>
    public const string Payments = "payments";

    /// <summary>Key: shop@minute. Value: the running total in cents.</summary>
    public const string Totals = "revenue";

    private static readonly TimeSpan PaymentWindow = TimeSpan.FromMinutes(10);

    /// <summary>Processes until cancelled. After a fatal error it resumes from the last commit.</summary>
    public static async Task RunAsync(string bootstrapServers, CancellationToken stop)
    {
        using ILoggerFactory loggers = LoggerFactory.Create(
            logging => logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole());
        while (!stop.IsCancellationRequested)
        {
            var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var stream = new KafkaStream(BuildTopology(), Configure(bootstrapServers, loggers));
            stream.StateChanged += (_, state) =>
            {
                if (state == KafkaStream.State.ERROR || state == KafkaStream.State.NOT_RUNNING)
                    failed.TrySetResult();
            };
            await stream.StartAsync(CancellationToken.None);
            await failed.Task.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(1), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Topology BuildTopology()
    {
        var builder = new StreamBuilder();
        IKStream<string, string> payments = builder.Stream<string, string>(Payments)
            .Filter((_, cents, _) => long.TryParse(cents, CultureInfo.InvariantCulture, out long _));
        var window = JoinWindowOptions.Of(PaymentWindow);
        builder.Stream<string, string>(Orders)
            .Join(
                payments,
                (shop, cents) => (Shop: shop, Cents: cents),
                window,
                StreamJoinProps.With<string, string, string>(JoinStore(Orders, window), JoinStore(Payments, window)))
            .Map((_, sale, _) => KeyValuePair.Create(sale.Shop, sale.Cents))
            .GroupByKey<StringSerDes, StringSerDes>()
            .WindowedBy(TumblingWindowOptions.Of(TimeSpan.FromMinutes(1)))
            .Aggregate(
                () => 0L,
                (_, cents, total) => total + long.Parse(cents, CultureInfo.InvariantCulture),
                InMemoryWindows.As<string, long>("totals").WithValueSerdes(new Int64SerDes()))
            .ToStream()
            .Map((shop, total, _) => KeyValuePair.Create(
                $"{shop.Key}@{DateTimeOffset.FromUnixTimeMilliseconds(shop.Window.StartMs):s}", $"{total}"))
            .To<StringSerDes, StringSerDes>(Totals);
        return builder.Build();
    }

    // In-memory stores are rebuilt from their changelog topics, so they never keep the effects of an aborted write.
    private static IWindowBytesStoreSupplier JoinStore(string name, JoinWindowOptions window) =>
        Stores.InMemoryWindowStore(
            name,
            TimeSpan.FromMilliseconds(window.Size + window.GracePeriodMs),
            TimeSpan.FromMilliseconds(window.Size),
            retainDuplicates: true);

    private static StreamConfig<StringSerDes, StringSerDes> Configure(string servers, ILoggerFactory loggers) => new()
    {
        ApplicationId = "revenue-by-shop",
        BootstrapServers = servers,
        Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        ReplicationFactor = -1, // Changelog and repartition topics use the broker's default.replication.factor.
        Logger = loggers,

        // Leave a dead host within 15 s: see docs/develop/client-timeouts.md.
        SocketTimeoutMs = 4000,
        SocketConnectionSetupTimeoutMs = 3000,
        CoordinatorQueryIntervalMs = 3000,
    };
}
