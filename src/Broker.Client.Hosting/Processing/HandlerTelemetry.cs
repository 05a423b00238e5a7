using System.Diagnostics;
using System.Diagnostics.Metrics;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

internal static partial class HandlerTelemetry
{
    public const string LogCategory = "Broker.Client.Hosting";

    private static readonly Meter Meter = new(ClientTelemetry.Name);

    public static Histogram<double> Duration { get; } = Meter.CreateHistogram<double>(
        "messaging.process.duration",
        "s",
        "Duration of handler calls",
        advice: new() { HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] });

    public static Counter<long> DeadLetters { get; } =
        Meter.CreateCounter<long>("broker.client.dead_letters", "{message}", "Records written to a dead-letter topic");

    public static Counter<long> Skipped { get; } =
        Meter.CreateCounter<long>("broker.client.skipped", "{message}", "Records whose message type has no handler");

    public static TagList Tags(string group, PendingRecord record, Exception? error) =>
        Tags(group, record.Raw.Partition.Topic, error);

    public static TagList Tags(string group, string topic, Exception? error)
    {
        TagList tags = new()
        {
            { "messaging.system", "kafka" },
            { "messaging.operation.name", "process" },
            { "messaging.consumer.group.name", group },
            { "messaging.destination.name", topic },
        };
        if (error is not null)
            tags.Add("error.type", error.GetType().FullName);
        return tags;
    }

    [LoggerMessage(1, LogLevel.Warning, "Group {Group}: attempt {Attempt} for {Record} failed; retrying")]
    public static partial void Retrying(this ILogger log, Exception error, string group, int attempt, string record);

    [LoggerMessage(23, LogLevel.Warning, "Group {Group}: {Count} records from {Record} failed; retrying each alone")]
    public static partial void BatchFailed(this ILogger log, Exception error, string group, int count, string record);

    [LoggerMessage(2, LogLevel.Error, "Group {Group}: {Record} failed and was written to {Topic}")]
    public static partial void DeadLettered(
        this ILogger log, Exception error, string group, string record, string topic);

    [LoggerMessage(3, LogLevel.Error, "Group {Group}: {Record} blocks its partition: {Reason}")]
    public static partial void Blocked(this ILogger log, Exception error, string group, string record, string reason);

    [LoggerMessage(4, LogLevel.Error, "Group {Group}: reading failed; retrying")]
    public static partial void ReadFailed(this ILogger log, Exception error, string group);

    [LoggerMessage(5, LogLevel.Warning, "Group {Group}: cancelled unfinished handlers; their records will be repeated")]
    public static partial void DrainIncomplete(this ILogger log, string group);

    [LoggerMessage(20, LogLevel.Warning, "Group {Group}: {Record} has been in progress for over {Duration}")]
    public static partial void Stuck(this ILogger log, string group, string record, TimeSpan duration);

    [LoggerMessage(21, LogLevel.Warning, "Configuration '{Key}' {Problem}")]
    public static partial void SuspectConfiguration(this ILogger log, string key, string problem);

    [LoggerMessage(6, LogLevel.Warning, "Group {Group}: delivery {Count} of {Partition} offset {Offset} failed")]
    public static partial void DeliveryFailed(
        this ILogger log, Exception error, string group, int count, TopicPartition partition, Offset offset);

    [LoggerMessage(22, LogLevel.Information, "Group {Group}: a redrive needs {Option}, because {Reason}")]
    public static partial void DeadLetterTopicNotNamed(this ILogger log, string group, string option, string reason);

    [LoggerMessage(24, LogLevel.Warning, "Group {Group}: committing the output failed; retrying")]
    public static partial void CommitFailed(this ILogger log, Exception error, string group);

    [LoggerMessage(42, LogLevel.Warning, "Group {Group}: skipping type '{Type}', which has no handler, from {Record}")]
    public static partial void TypeSkipped(this ILogger log, string group, string type, string record);

    [LoggerMessage(50, LogLevel.Error, "Group {Group}: {Partition} offset {Offset} failed; its reply is the error")]
    public static partial void RequestFailed(
        this ILogger log, Exception error, string group, TopicPartition partition, Offset offset);

    [LoggerMessage(51, LogLevel.Warning,
        "Group {Group}: skipping {Partition} offset {Offset}, which has timed out; add handlers, or check the clocks")]
    public static partial void RequestOverdue(this ILogger log, string group, TopicPartition partition, Offset offset);

    [LoggerMessage(52, LogLevel.Information, "Created {Subject}")]
    public static partial void Created(this ILogger log, string subject);

    [LoggerMessage(53, LogLevel.Warning, "The existing {Subject} differs from its declaration: {Differences}")]
    public static partial void DeclarationDiffers(this ILogger log, string subject, string differences);

    [LoggerMessage(54, LogLevel.Warning, "Declared topics or queues are not ready: {Reason}")]
    public static partial void DeclarationsPending(this ILogger log, string reason);

    [LoggerMessage(7, LogLevel.Error, "Group {Group}: rejecting {Partition} offset {Offset}")]
    public static partial void Rejected(
        this ILogger log, Exception error, string group, TopicPartition partition, Offset offset);
}
