using System.Runtime.InteropServices;
using Broker.Cli.Commands.Serving;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

public sealed class NativeHeapTests
{
    [Theory]
    [InlineData("MALLOC_ARENA_MAX", "", 8)]
    [InlineData("MALLOC_ARENA_MAX", "2", null)]
    [InlineData("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 8)]
    [InlineData("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1:glibc.malloc.arena_max=2", null)]
    public void There_is_one_arena_per_core_unless_the_user_limits_them(string name, string value, int? arenas) =>
        Assert.Equal(arenas, NativeHeap.MaxArenas(each => each == name ? value : null, cores: 8));

    [Fact]
    public void Freed_blocks_between_used_ones_return_to_the_operating_system()
    {
        const int Blocks = 1000, Bytes = 64 << 10;
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && Environment.SystemPageSize <= Bytes / 4
                && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "gnu_get_libc_version", out _),
            "needs glibc and small pages");
        nint[] blocks = [.. Enumerable.Range(0, 2 * Blocks).Select(_ => Marshal.AllocHGlobal(Bytes))];
        nint[] freed = [.. blocks.Where((_, index) => index % 2 == 0)];
        Array.ForEach(freed, block => Marshal.WriteByte(block, Bytes / 2, 1));
        Array.ForEach(freed, Marshal.FreeHGlobal);

        NativeHeap.Trim();

        // Other threads can reuse some of the blocks.
        int resident = freed.Count(block => IsResident(block + (Bytes / 2)));
        Array.ForEach([.. blocks.Except(freed)], Marshal.FreeHGlobal);
        Assert.InRange(resident, 0, Blocks / 2);
    }

    private static bool IsResident(nint address) =>
        ReadResidency(address & -Environment.SystemPageSize, 1, out byte flags) == 0 && (flags & 1) == 1;

    [DllImport("libc", EntryPoint = "mincore")]
    private static extern int ReadResidency(nint page, nint length, out byte flags);
}
