namespace Broker.Chaos.Histories;

/// <summary>
/// The work queue's part of a history. Jobs are sent like any value, and the value determines delay and expiry. Each
/// operation has one job as a <see cref="Register"/>; a receive without a job has <see cref="Nothing"/>.
/// </summary>
internal static class Jobs
{
    /// <summary><see cref="Keys"/>, from the nemesis at the start: the partitions of the queue.</summary>
    public const string Queue = "work-queue";

    /// <summary>At the start, if the queue keeps each <see cref="GroupOf"/> in order.</summary>
    public const string Order = "order-groups";

    public const string Receive = "receive";
    public const string Accept = "accept";
    public const string Release = "release";
    public const string Reject = "reject";
    public const string Renew = "renew";

    /// <summary>A transaction that accepts the job and writes its result.</summary>
    public const string Process = "process";

    /// <summary>A read_committed consumer found a result of the job at the end.</summary>
    public const string Result = "result";

    /// <summary>The job is in the dead-letter topic, because it was rejected or reached the delivery limit.</summary>
    public const string DeadLetter = "dead-letter";

    /// <summary>The job is in the dead-letter topic, because it expired.</summary>
    public const string Expired = "expired";

    public static TimeSpan LockDuration { get; } = TimeSpan.FromSeconds(3);

    public static TimeSpan RequestTimeout { get; } = TimeSpan.FromSeconds(5);

    public static bool IsOperation(string function) =>
        function is Receive or Accept or Release or Reject or Renew or Process or Result or DeadLetter or Expired;

    public static TimeSpan? DelayOf(long value) => value % 5 == 0 ? TimeSpan.FromSeconds(1 + (value % 4)) : null;

    public static long? GroupOf(long value) => value % 3 == 0 && DelayOf(value) is null ? value % 8 : null;

    public static TimeSpan? TimeToLiveOf(long value) => value % 7 == 0 ? TimeSpan.FromSeconds(1.5) : null;
}
