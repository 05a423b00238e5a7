using System.Globalization;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>One client of <see cref="Registers"/>.</summary>
internal sealed class RegisterClient(Stage stage) : IAsyncDisposable
{
    /// <summary>A config that takes any large number, and does nothing with it while a run lasts.</summary>
    private const string Config = "retention.ms";

    /// <summary>What is added to a value, so that nothing is ever old enough: some thirty years.</summary>
    private const long Base = 1_000_000_000_000;

    private readonly AdminProcess _process = new(stage);

    public Task<OperationType> WriteAsync(int key, long value)
    {
        Register written = new(key, value);
        return _process.DoAsync(Functions.Write, written, async admin =>
        {
            string text = (Base + value).ToString(CultureInfo.InvariantCulture);
            await admin.AlterTopicConfigsAsync(
                stage.Keys[key].Topic, new Dictionary<string, string?> { [Config] = text }, deleted: []);
            return written;
        });
    }

    public Task<OperationType> ReadAsync(int key) =>
        _process.DoAsync(Functions.Read, new Register(key, null), async admin =>
        {
            string? text = await ReadAsync(admin, stage.Keys[key].Topic);
            return new Register(key, text is null ? null : long.Parse(text, CultureInfo.InvariantCulture) - Base);
        });

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static async Task<string?> ReadAsync(IAdminClient admin, string topic)
    {
        try
        {
            return (await admin.DescribeTopicConfigsAsync(topic)).GetValueOrDefault(Config);
        }
        catch (RequestException unknown) when (unknown.Code == ErrorCode.UnknownTopicOrPartition)
        {
            // None is ever deleted: whoever says so has lost it, and what was written with it.
            return null;
        }
    }
}
