using System.ComponentModel;

namespace Broker.Client.Hosting;

/// <summary>How one instance of a queue handler runs. Immutable; validated when the host starts.</summary>
public sealed record QueueHandlerOptions : CommonHandlerOptions
{
    /// <summary>Another name for <see cref="CommonHandlerOptions.CallTimeout"/>. Of both, the shorter counts.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan? MaxProcessingTime { get; init; }

    /// <summary>The consumer's options. A job's lock is renewed for at least as long as its call may take.</summary>
    public QueueConsumerOptions Consumer { get; init; } = new();

    internal QueueHandlerOptions Validated(string group)
    {
        Validate(Require);
        Require(MaxConcurrency <= 10_000, "MaxConcurrency must be from 1 to 10000");
        Require(
            MaxProcessingTime is null or { Ticks: > 0, Days: < 23 },
            "MaxProcessingTime must be a positive hh:mm:ss below 23 days");
        bool isShorter = CallTimeout != DefaultCallTimeout && CallTimeout < MaxProcessingTime;
        TimeSpan? limit = isShorter ? CallTimeout : MaxProcessingTime ?? CallTimeout;
        TimeSpan renewal = (limit ?? TimeSpan.FromDays(23)) + TimeSpan.FromMinutes(1);
        TimeSpan hour = TimeSpan.FromHours(1);
        return this with
        {
            CallTimeout = limit,
            StalledAfter = StalledAfter ?? (limit > hour ? renewal : hour),
            Consumer = Consumer with
            {
                GroupId = Consumer.GroupId ?? group,
                AutoRenewFor = renewal > Consumer.AutoRenewFor ? renewal : Consumer.AutoRenewFor,
            },
        };

        void Require(bool condition, string message)
        {
            if (!condition)
                throw new ArgumentException($"queue handler '{group}': {message}");
        }
    }
}
