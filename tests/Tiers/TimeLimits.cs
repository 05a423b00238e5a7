using System.Globalization;
using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestFramework(typeof(TimeLimits))]

namespace Tiers;

/// <summary>
/// Gives a timeout to every test that declares none, so that a test that hangs fails by name. It also runs only the
/// test cases of this <see cref="Part"/>.
/// </summary>
internal sealed class TimeLimits : XunitTestFramework
{
    /// <summary>scripts/test sets the variable to suit the tier and the priority of the process.</summary>
    public static TimeSpan Limit { get; } =
        Environment.GetEnvironmentVariable("BROKER_TEST_TIMEOUT_SECONDS") is { Length: > 0 } seconds
            ? TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture))
            : TimeSpan.FromMinutes(45);

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) =>
        new Executor(new XunitTestAssembly(assembly, configFilePath: null));

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases, IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions, CancellationToken cancellationToken)
        {
            // xunit has no setting for a default timeout, and the property's setter is not public.
            PropertyInfo timeout = typeof(XunitTestCase).GetProperty(nameof(XunitTestCase.Timeout))!;
            foreach (IXunitTestCase test in testCases.Where(test => test.Timeout == 0))
                timeout.SetValue(test, (int)Limit.TotalMilliseconds);
            return base.RunTestCases(Part.Of(testCases), executionMessageSink, executionOptions, cancellationToken);
        }
    }
}
