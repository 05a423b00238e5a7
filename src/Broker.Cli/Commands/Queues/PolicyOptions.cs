using System.CommandLine;
using Broker.Model;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Queues;

/// <summary>The options that set a queue's policies, and how policies are shown.</summary>
internal sealed class PolicyOptions
{
    private const int MaxDays = 3650;

    private readonly Option<string?> _ttl = new("--ttl")
    {
        Description = "Dead-letter a job that has been due for this long, such as 1h; 0 for never",
    };

    private readonly Option<long?> _maxLength = new("--max-length")
    {
        Description = "The maximum number of waiting jobs in each partition, or -1 for no limit",
    };

    private readonly Option<string?> _overflow = new("--overflow")
    {
        Description = "At --max-length, refuse producers (the default) or dead-letter the oldest jobs",
    };

    private readonly Option<string?> _expiry = new("--unused-expiry")
    {
        Description = "Delete the queue, its jobs and its dead letters after this long without a consumer; 0 for never",
    };

    private readonly Option<bool?> _singleConsumer = new("--single-active-consumer")
    {
        Description = "Deliver to only one consumer, while the others stand by; false switches it off",
    };

    private readonly Option<string?> _timeout = new("--consumer-timeout")
    {
        Description = "Detach an AMQP receiver that leaves its oldest job unsettled for this long; 0 for never",
    };

    private readonly Option<bool?> _overtaking = new("--retry-overtaking")
    {
        Description = "Let later jobs pass an ungrouped one that backs off; false switches it off",
    };

    public PolicyOptions() => _overflow.AcceptOnlyFromAmong(QueuePolicies.Reject, QueuePolicies.DropOldest);

    public Option[] All => [_ttl, _maxLength, _overflow, _expiry, _singleConsumer, _timeout, _overtaking];

    /// <summary>Prints one line with the policies that are on, if any is.</summary>
    public static void Print(QueuePolicies? policies)
    {
        string?[] parts =
        [
            Duration("ttl", policies?.TtlMs),
            policies?.MaxLength is { } length ? $"max length {length} per partition ({policies.Overflow})" : null,
            Duration("unused expiry", policies?.UnusedExpiryMs),
            policies?.SingleActiveConsumer == true ? "single active consumer" : null,
            policies?.ConsumerTimeoutMs == 0
                ? "no consumer timeout"
                : Duration("consumer timeout", policies?.ConsumerTimeoutMs),
            policies?.RetryOvertaking == true ? "retry overtaking" : null,
        ];
        if (string.Join(", ", parts.OfType<string>()) is [_, ..] text)
            Console.WriteLine($"policies: {text}");
    }

    /// <summary>Returns the configs together with those of the options. Null resets one.</summary>
    public IReadOnlyDictionary<string, string?> AddTo(Dictionary<string, string?> configs, ParseResult parsed)
    {
        QueuePolicies policies = new()
        {
            TtlMs = Milliseconds(_ttl),
            MaxLength = parsed.GetAtLeast(_maxLength, -1L),
            Overflow = parsed.GetValue(_overflow),
            UnusedExpiryMs = Milliseconds(_expiry),
            SingleActiveConsumer = parsed.GetValue(_singleConsumer),
            ConsumerTimeoutMs = Milliseconds(_timeout),
            RetryOvertaking = parsed.GetValue(_overtaking),
        };
        try
        {
            return policies.ToConfigs(configs);
        }
        catch (ArgumentException twice)
        {
            throw new UsageException(twice.Message);
        }

        long? Milliseconds(Option<string?> option) =>
            parsed.GetDuration(option, allowsZero: true, maxDays: MaxDays) is { } time
                ? (long)Math.Ceiling(time.TotalMilliseconds)
                : null;
    }

    private static string? Duration(string name, long? milliseconds) => milliseconds switch
    {
        null => null,
        0 => $"{name} 0d",
        long ms => $"{name} {Units.Milliseconds.Format(ms)}",
    };
}
