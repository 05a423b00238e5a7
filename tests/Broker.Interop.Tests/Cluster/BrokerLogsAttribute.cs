using System.Reflection;
using Broker.Interop.Tests.Cluster;
using Xunit;
using Xunit.v3;

[assembly: BrokerLogs]

namespace Broker.Interop.Tests.Cluster;

/// <summary>
/// Keeps the logs of a failed test's brokers, which are disposed before its result is known. Tests run one at a time.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class BrokerLogsAttribute : BeforeAfterTestAttribute
{
    /// <summary>The brokers of the running test and of the fixtures.</summary>
    private static readonly List<BrokerProcess> Brokers = [];

    /// <summary>Log files of the running test whose folders have been deleted.</summary>
    private static readonly List<(string Name, string Text)> Files = [];

    public static void AddFile(string path)
    {
        lock (Brokers)
            Files.Add((Path.GetFileName(path), File.ReadAllText(path)));
    }

    public static void Add(BrokerProcess broker)
    {
        lock (Brokers)
            Brokers.Add(broker);
    }

    /// <returns>The folder with the logs, or null if none were kept.</returns>
    public static string? EndTest(TestResult? result)
    {
        lock (Brokers)
        {
            string? folder = null;
            var logs = Brokers.Where(_ => result == TestResult.Failed)
                .Select(broker => ($"broker-{broker.Id}.log", broker.Printed))
                .Concat(Files.Where(_ => result == TestResult.Failed));
            foreach ((int index, (string name, string text)) in logs.Index())
            {
                folder ??= Directory.CreateTempSubdirectory("failed-test-").FullName;
                File.WriteAllText(Path.Combine(folder, $"{index}-{name}"), text);
            }

            Files.Clear();
            Brokers.RemoveAll(broker => broker.IsDisposed);
            return folder;
        }
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (EndTest(TestContext.Current.TestState?.Result) is { } folder)
            TestContext.Current.TestOutputHelper?.WriteLine($"The brokers' logs are kept in {folder}.");
    }
}
