using System.Diagnostics;
using Xunit;

namespace Broker.Storage.Tests.Files;

public sealed class MountIdentityTests
{
    [Fact]
    public async Task It_survives_a_new_bind_mount_but_not_an_unmount()
    {
        Assert.SkipWhen(HostPlatform.UsesPortableIo, "needs Linux");
        Requires.LoopDevices();
        const string Script = """
            truncate -s 16M disk; mkfs.ext4 -q disk; mkdir volume bound
            mount -o loop disk volume; mount --bind volume bound; echo mounted; read _
            umount bound volume; mount -o loop disk volume; echo mounted; read _
            """;
        DirectoryInfo folder = Directory.CreateTempSubdirectory("broker-mounts-");
        using Process shell = Process.Start(new ProcessStartInfo("unshare", ["--mount", "sh", "-ec", Script])
        {
            WorkingDirectory = folder.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        CancellationToken token = TestContext.Current.CancellationToken;
        try
        {
            Assert.Equal("mounted", await shell.StandardOutput.ReadLineAsync(token));
            string first = IdentityOf("volume");
            Assert.Equal(first, IdentityOf("bound"));

            await shell.StandardInput.WriteLineAsync();
            Assert.Equal("mounted", await shell.StandardOutput.ReadLineAsync(token));
            Assert.NotEqual(first, IdentityOf("volume"));
        }
        finally
        {
            shell.StandardInput.Close();
            await shell.WaitForExitAsync(token);
            folder.Delete(recursive: true);
        }

        string IdentityOf(string name) => Assert.IsType<string>(MountIdentity.Of($"/proc/{shell.Id}/cwd/{name}"));
    }
}
