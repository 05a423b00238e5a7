using System.CommandLine;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Perf;

/// <summary><c>broker perf produce|consume|end-to-end TOPIC</c></summary>
internal sealed class PerfCommand : ClientCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<long?> _count = new("--count", "-n", "--num-records")
    {
        Description = "Stop after this many records",
    };

    private readonly Option<string?> _duration = new("--duration", "-d")
    {
        Description = "Stop after this long, such as 30s or 5m",
    };

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "Fail if a record is not acknowledged, or none arrives, for this long; default: 30s",
    };

    private readonly Option<string?> _interval = new("--report-interval")
    {
        Description = "How often to print progress to standard error, or 0 for never; default: 1s",
    };

    private readonly ProduceFlags? _produce;
    private readonly ConsumeFlags? _consume;

    private PerfCommand(string name, string description, ProduceFlags? produce, ConsumeFlags? consume)
        : base(name, description)
    {
        (_produce, _consume) = (produce, consume);
        Arguments.Add(_topic);
        Option[] options =
            [_count, _duration, .. produce?.All ?? [], .. consume?.All ?? [], _timeout, _interval, _format];
        Options.AddAll(options);
        Options.Add(DryRun.Option());
    }

    public static Command Group() => new("perf", "Measure the throughput and latency of any Kafka cluster")
    {
        new PerfCommand("produce", "Write generated records, by default for 10 s", new(), null),
        new PerfCommand("consume", "Read a topic, by default to its current end", null, new(isEndToEnd: false)),
        new PerfCommand(
            "end-to-end", "Write and read at the same time, by default for 10 s", new(), new(isEndToEnd: true)),
    };

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        TimeSpan timeout = parsed.GetDuration(_timeout) ?? TimeSpan.FromSeconds(30);
        long? count = parsed.GetAtLeast(_count, 1L);
        PerfPlan plan = new(
            parsed.GetRequiredValue(_topic),
            count,
            parsed.GetDuration(_duration) ?? (count is null && _produce is not null ? TimeSpan.FromSeconds(10) : null),
            timeout,
            parsed.GetDuration(_interval, allowsZero: true) ?? TimeSpan.FromSeconds(1),
            _produce?.Read(parsed, minRecordBytes: _consume is null ? 0 : Payloads.StampBytes, timeout),
            _consume?.Read(parsed));

        if (await StopsAtAsync(
            $"run the load test '{Name}' on topic '{plan.Topic}'",
            check => ValidateAsync(check, plan)))
        {
            return;
        }

        await using PerfRun run = new(client, ConnectionOf(parsed) with { OperationTimeout = timeout }, plan);
        await run.PrepareAsync(token);
        Task running = run.RunAsync(token);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        PerfReport report = new(Name, plan, run, running.Exception?.InnerException, running.IsCanceled);
        report.Print(parsed.GetValue(_format));
        await running;
    }

    private static async Task ValidateAsync(Preflight check, PerfPlan plan)
    {
        if (plan.Produce is not null && await check.FindTopicAsync(plan.Topic) is null)
        {
            await check.CreateTopicAsync(plan.Topic, plan.Produce.NewTopic);
            check.Warn("the topic does not exist, and would be created");
            return;
        }

        if (plan.Produce is not null)
            await check.RequireTopicAsync(plan.Topic, AclOperation.Write);
        if (plan.Consume is not null)
            await check.RequireTopicAsync(plan.Topic, AclOperation.Read);
    }
}
