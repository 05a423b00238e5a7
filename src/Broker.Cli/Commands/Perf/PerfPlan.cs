using Broker.Client;

namespace Broker.Cli.Commands.Perf;

/// <summary>The validated options of one run. The count and the duration exclude the warm-up.</summary>
internal sealed record PerfPlan(
    string Topic,
    long? Count,
    TimeSpan? Duration,
    TimeSpan Timeout,
    TimeSpan ReportInterval,
    ProducePlan? Produce,
    ConsumePlan? Consume);

internal sealed record ProducePlan(ProducerOptions Options, TopicSettings NewTopic, int RecordBytes, int Producers)
{
    /// <summary>Records per second of all producers together; null for no limit.</summary>
    public double? Rate { get; init; }

    public int Keys { get; init; }

    public PayloadKind Payload { get; init; }

    public TimeSpan Warmup { get; init; }
}

internal sealed record ConsumePlan(int Groups, int Consumers, string GroupPrefix, StartPosition From, bool IsQueue);
