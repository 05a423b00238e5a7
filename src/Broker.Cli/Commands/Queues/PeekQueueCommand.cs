using System.CommandLine;
using Broker.Cli.Commands.Records;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue peek GROUP</c></summary>
internal sealed class PeekQueueCommand : ClientCommand
{
    private const int DefaultCount = 10;
    private const int MaxPage = 1000;

    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<long?> _count = new("--count", "-n") { Description = "Print this many; default: 10" };
    private readonly Option<bool> _all = new("--all") { Description = "Print all unfinished jobs" };
    private readonly Option<string?> _topic = new("--topic", "-t")
    {
        Description = "Needed only for a share group that reads several topics",
    };

    private readonly PrintOptions _printing = new();

    public PeekQueueCommand()
        : base("peek", "Print unfinished jobs without taking them, by partition and offset")
    {
        Arguments.Add(_group);
        Options.AddAll([_count, _all, _topic, .. _printing.All, _host]);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        long? count = parsed.GetAtLeast(_count, 1L);
        if (count is not null && parsed.GetValue(_all))
            throw new UsageException("use either --count or --all");

        long remaining = count ?? (parsed.GetValue(_all) ? long.MaxValue : DefaultCount);
        QueueName queue =
            await QueueArgument.FindAsync(client, new(parsed.GetRequiredValue(_group), parsed.GetValue(_host)), token);
        PeekJobsResponse page = await PeekAsync(parsed.GetValue(_topic), after: null);
        using RegistryConnection registry = RegistryOf(client, parsed.GetValue(_printing.Registry));
        RecordPrinter printer = await _printing.OpenAsync(parsed, registry, page.Topic, token);
        while (true)
        {
            foreach (PeekedJob job in page.Jobs)
                await printer.PrintAsync(RecordOf(page.Topic, job), job.DeliveryCount, job);
            remaining -= page.Jobs.Count;
            if (remaining == 0 || page.Next is null || StandardOutput.IsClosed)
                return;
            page = await PeekAsync(page.Topic, page.Next);
        }

        Task<PeekJobsResponse> PeekAsync(string? topic, string? after) =>
            client.Queues.PeekAsync(new(queue.Id, (int)Math.Min(remaining, MaxPage), after, topic), token);
    }

    private static ConsumedRecord<byte[], byte[]> RecordOf(string topic, PeekedJob job) => new()
    {
        Partition = new(topic, job.Partition),
        Offset = new(job.Offset),
        Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(job.Timestamp, -1, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())),
        Key = job.Key!,
        Value = job.Value!,
        Headers = job.Headers,
    };
}
