using System.Globalization;
using Xunit.v3;

namespace Tiers;

/// <summary>
/// Divides test cases among processes. With <c>BROKER_TEST_PART=K/N</c>, a process runs every N-th case in the order of
/// their names, from the K-th on. With <c>-preEnumerateTheories</c>, each row of a theory is a case.
/// </summary>
internal static class Part
{
    private const string Variable = "BROKER_TEST_PART";

    public static IReadOnlyCollection<IXunitTestCase> Of(IReadOnlyCollection<IXunitTestCase> tests)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } part)
            return tests;
        // Some tests run themselves again in a child process.
        Environment.SetEnvironmentVariable(Variable, null);
        int[] numbers = [.. part.Split('/').Select(number => int.Parse(number, CultureInfo.InvariantCulture))];
        return
        [
            .. tests.OrderBy(test => test.TestCaseDisplayName, StringComparer.Ordinal)
                .ThenBy(test => test.UniqueID, StringComparer.Ordinal)
                .Where((_, index) => index % numbers[1] == numbers[0] - 1),
        ];
    }
}
