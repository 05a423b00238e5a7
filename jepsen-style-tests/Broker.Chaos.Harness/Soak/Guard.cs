using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;
using Broker.Chaos.Workloads;

namespace Broker.Chaos.Harness.Soak;

/// <summary>Repeats a write that the brokers must refuse, also in the middle of a fault.</summary>
/// <param name="meaning">What to call its refusals.</param>
/// <param name="target">The workload whose partitions it writes to. Its checkers would find such a record too.</param>
/// <param name="isRefusal">Whether a failure is the expected one, as opposed to the effect of a fault.</param>
internal sealed class Guard(
    string name, string meaning, IClientLibrary library, Stage target, Func<Exception?, bool> isRefusal)
{
    /// <summary>No workload sends this value.</summary>
    private const long Value = 999_999_999_999;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private int _refused;
    private int _accepted;

    public string Name => name;

    public string Meaning => meaning;

    public int Refused => Volatile.Read(ref _refused);

    public int Accepted => Volatile.Read(ref _accepted);

    public async Task RunAsync(ClientProcess process, CancellationToken until)
    {
        for (int attempt = 0; await Deadline.SleepAsync(Interval, until); attempt++)
        {
            int key = attempt % target.Keys.Count;
            await process.DoAsync(Functions.Probe + name, Nothing.Value, () => WriteAsync(key));
        }
    }

    private async Task<OperationValue> WriteAsync(int key)
    {
        try
        {
            await using IRecordWriter writer = await library.CreateWriterAsync();
            await writer.SendAsync(target.Keys[key], Value);
        }
        catch (Exception failure) when (isRefusal(failure.InnerException))
        {
            Interlocked.Increment(ref _refused);
            return Nothing.Value;
        }

        Interlocked.Increment(ref _accepted);
        throw new RefusedException($"{target.Keys[key]} accepted the record");
    }
}
