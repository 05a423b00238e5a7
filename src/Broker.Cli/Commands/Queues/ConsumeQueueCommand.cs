using System.CommandLine;
using Broker.Cli.Commands.Records;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue consume TOPIC --group GROUP</c>. A record is acknowledged after it is written.</summary>
internal sealed class ConsumeQueueCommand : ClientCommand
{
    private const string OffsetReset = "share.auto.offset.reset";
    private const int MaxPrefetch = 1000;

    private readonly Argument<string> _topic = QueueArgument.TopicOrName();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<string?> _group = new("--group", "-g") { Description = "Default: the queue's own group" };
    private readonly Option<long?> _count = new("--count", "-n") { Description = "Exit after this many records" };
    private readonly Option<Outcome?> _ack = new("--ack") { Description = "For each printed record; default: accept" };
    private readonly Option<Start?> _from = new("--from")
    {
        Description = $"Where the group starts in partitions that it has never read; sets its {OffsetReset}",
    };

    private readonly Option<string?> _reason = new("--reason") { Description = "The error for the dead letters" };
    private readonly Option<string?> _selector = new("--selector")
    {
        Description = "Take only the records whose headers match this JMS selector, such as \"region = 'eu'\"",
    };

    private readonly Option<bool> _exclusive = new("--exclusive")
    {
        Description = "Fail if the group has another consumer, and keep others out while this one runs",
    };

    private readonly Option<bool> _untilEmpty = new("--until-empty", "--until-end", "-e")
    {
        Description = "Exit when the group has finished all of the topic's records, including delayed ones",
    };

    private readonly Option<string?> _idle = new("--idle-timeout", "--timeout")
    {
        Description = "Exit when no record arrives for this long, such as 5s",
    };

    private readonly PrintOptions _printing = new();

    public ConsumeQueueCommand()
        : base("consume", "Join a share group, and print and acknowledge the records of a topic")
    {
        Arguments.Add(_topic);
        Options.AddAll(_group, _from, _selector, _ack, _reason, _count, _untilEmpty, _idle);
        Options.AddAll([.. _printing.All, _host, _exclusive, DryRun.Option()]);
    }

    private enum Outcome
    {
        Accept = AckType.Accept,
        Release = AckType.Release,
        Reject = AckType.Reject,
    }

    private enum Start
    {
        Earliest,
        Latest,
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        long count = parsed.GetAtLeast(_count, 0L) ?? long.MaxValue;
        TimeSpan? idleTimeout = parsed.GetDuration(_idle);
        var outcome = (AckType)(parsed.GetValue(_ack) ?? Outcome.Accept);
        if (string.IsNullOrWhiteSpace(parsed.GetValue(_group) ?? name))
            throw new UsageException("--group needs a group id");
        if (parsed.GetValue(_reason) is not null && outcome == AckType.Accept)
            throw new UsageException("--reason needs --ack reject or --ack release");
        if (parsed.GetValue(_selector) is not null && parsed.GetValue(_untilEmpty))
            throw new UsageException("--until-empty would wait for records that --selector skips; use --idle-timeout");
        string topic = await QueueArgument.FindReplicatedAsync(
            client, new(name, parsed.GetValue(_host), MayBeTopic: parsed.GetValue(_group) is not null), token);
        string group = parsed.GetValue(_group) ?? topic;
        if (parsed.GetValue(_group) is null && !await MayBeQueueAsync(client, topic, token))
            throw new UsageException($"'{topic}' is not a queue: --group is required, or run `broker queue create`");

        using RegistryConnection registry = RegistryOf(client, parsed.GetValue(_printing.Registry));
        RecordPrinter printer = await _printing.OpenAsync(parsed, registry, topic, token);
        int partitions = await CountPartitionsAsync(client, topic, token);
        if (await StopsAtAsync(
            $"read '{topic}' in share group '{group}', and {$"{outcome}".ToLowerInvariant()} each record",
            check => Task.WhenAll(
                check.RequireTopicAsync(topic, AclOperation.Read), check.RequireGroupAsync(group, AclOperation.Read))))
        {
            return;
        }

        if (parsed.GetValue(_from)?.ToString().ToLowerInvariant() is { } from)
            await client.Queues.ConfigureAsync(group, new Dictionary<string, string?> { [OffsetReset] = from }, token);

        if (count == 0)
            return;

        await using var consumer = client.CreateQueueConsumer(new()
        {
            GroupId = group,
            Selector = parsed.GetValue(_selector),
            Exclusive = parsed.GetValue(_exclusive),
            MaxPrefetch = (int)Math.Min(count / 2, MaxPrefetch),
        });
        consumer.Subscribe(topic);
        QueueRead read = new(
            consumer, printer, outcome, parsed.GetValue(_reason), count, idleTimeout,
            parsed.GetValue(_untilEmpty) ? IsEmptyAsync : null);
        await StandardOutput.WhileOpenAsync(read.RunAsync, token);
        if (await consumer.FlushAsync(token) is > 0 and long unconfirmed)
            throw new IOException($"{unconfirmed} acknowledgements were not confirmed; those records may return");

        async Task<bool> IsEmptyAsync(CancellationToken cancel)
        {
            var all = (await client.Queues.ListOffsetsAsync(group, cancel)).Where(p => p.Partition.Topic == topic);
            long?[] backlogs = [.. all.Select(each => each.Backlog)];
            return backlogs.Length >= partitions && backlogs.All(backlog => backlog == 0);
        }
    }

    private static async Task<int> CountPartitionsAsync(BrokerClient client, string topic, CancellationToken token)
    {
        try
        {
            return (await client.Admin.DescribeTopicAsync(topic, token)).Partitions.Count;
        }
        catch (RequestException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            // Metadata responses have no error message.
            throw new RequestException(
                e.Code, $"topic '{topic}' can't be read", $"this user needs Read and Describe on Topic:{topic}", e);
        }
    }

    private static async Task<bool> MayBeQueueAsync(BrokerClient client, string topic, CancellationToken token)
    {
        try
        {
            return QueueImage.SenderByName(topic) is not null || await client.Queues.ExistsAsync(topic, token);
        }
        catch (RequestException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.RequestTimedOut)
        {
            // Describing configs needs a permission and the metadata quorum. A worker needs neither.
            return true;
        }
    }
}
