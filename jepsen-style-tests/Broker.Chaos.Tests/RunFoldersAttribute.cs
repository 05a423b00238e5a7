using System.Collections.Concurrent;
using System.Reflection;
using Broker.Chaos.Tests;
using Xunit;
using Xunit.v3;

[assembly: RunFolders]

namespace Broker.Chaos.Tests;

/// <summary>Keeps the reports and logs of a failed test's runs, which end before its result is known.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class RunFoldersAttribute : BeforeAfterTestAttribute
{
    /// <summary>By the id of a running test.</summary>
    private static readonly ConcurrentDictionary<string, ConcurrentBag<string>> Folders = [];

    /// <summary>Call it during a test, or while its class is disposed.</summary>
    public static void DeleteUnlessFailed(string folder)
    {
        ITestContext context = TestContext.Current;
        if (context.TestState is not { } state)
            Folders.GetOrAdd(context.Test!.UniqueID, _ => []).Add(folder);
        else if (state.Result == TestResult.Failed)
            context.TestOutputHelper?.WriteLine($"The logs are kept in {folder}.");
        else
            Directory.Delete(folder, recursive: true);
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        Folders.TryRemove(test.UniqueID, out ConcurrentBag<string>? folders);
        foreach (string folder in folders ?? [])
            DeleteUnlessFailed(folder);
    }
}
