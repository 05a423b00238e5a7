using Xunit;

namespace Broker.Documented.Tests;

internal static class Breaks
{
    /// <summary>Fails with everything that the frozen manual shows and this version no longer accepts.</summary>
    public static void None(IEnumerable<string> breaks)
    {
        string[] found = [.. breaks.Distinct()];
        Assert.True(
            found.Length == 0,
            "This breaks documented programs. Keep them working, or give the changelog an upgrade step and add it to "
            + $"{FrozenManual.Folder}/upgrade-steps.txt.\n{string.Join('\n', found)}");
    }
}
