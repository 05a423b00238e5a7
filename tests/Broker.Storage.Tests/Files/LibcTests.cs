using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class LibcTests
{
    // In mount namespaces of another process, which needs no root; its files can be reached as long as it lives.
    // Without the source, the remount would repeat the owner's id, which a user namespace does not map.
    private const string ReadOnlyFile =
        "mount -t tmpfs small /mnt && echo x >/mnt/file && mount -o remount,ro small /mnt && echo mounted && read end";

    [Fact]
    public void A_flush_that_succeeds_on_a_read_only_file_system_has_failed()
    {
        Requires.Namespaces();
        using Process holder = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "--map-root-user", "sh", "-c", ReadOnlyFile])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
        try
        {
            Assert.Equal("mounted", holder.StandardOutput.ReadLine());
            using SafeFileHandle handle = File.OpenHandle($"/proc/{holder.Id}/root/mnt/file");
            using var file = new PosixFile(handle, "file");

            var failure = Assert.Throws<FlushFailedException>(file.Flush);

            Assert.Contains("read-only", failure.Message, StringComparison.Ordinal);
        }
        finally
        {
            holder.StandardInput.Close();
            holder.WaitForExit();
        }
    }
}
