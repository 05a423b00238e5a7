using System.Runtime.CompilerServices;
using Xunit;

namespace Broker.Replication.Tests;

/// <summary>Waits for a condition with a deadline.</summary>
internal static class Eventually
{
    /// <summary>Far more than anything takes: a machine may be busy with other things.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    public static Task BecomesTrue(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        BecomesTrue(() => Task.FromResult(condition()), what);

    public static async Task BecomesTrue(Func<Task<bool>> condition, string what)
    {
        long begun = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            if (TimeProvider.System.GetElapsedTime(begun) > Deadline)
                Assert.Fail($"Not within {Deadline.TotalSeconds} s: {what}");

            await Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System, TestContext.Current.CancellationToken);
        }
    }
}
