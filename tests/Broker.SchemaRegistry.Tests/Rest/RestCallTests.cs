using System.Text;
using Broker.SchemaRegistry.Rest;
using Broker.Storage;
using Microsoft.AspNetCore.Http;

namespace Broker.SchemaRegistry.Tests.Rest;

public sealed class RestCallTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(30, 10, 1_000_000, true)]
    [InlineData(75, 3, 1_000_000, false)]
    [InlineData(75, 0, 1_000_000, true)]
    [InlineData(75, 0, 4_000_000, true)]
    [InlineData(110, 0, 100_000, false)]
    [InlineData(110, 10, 10_000, true)]
    public async Task Memory_pressure_refuses_only_large_bodies(int heapMiB, int othersMiB, int bytes, bool isRead)
    {
        var pressure = new HeapPressure();
        pressure.Sample(128 * MiB, heapMiB * MiB, heapMiB * MiB, TimeSpan.Zero);
        var memory = new MemoryBudget(20 * MiB);
        memory.Reserve(othersMiB * MiB);
        var http = new DefaultHttpContext();
        http.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes("{}".PadRight(bytes)));

        using (var call = new RestCall(http, memory) { Pressure = pressure })
        {
            Task<bool> read = call.ReadAsync(_ => true);
            if (isRead)
                Assert.True(await read);
            else
                Assert.Equal(429, (await Assert.ThrowsAsync<RegistryException>(() => read)).Status);
        }

        Assert.Equal(othersMiB * MiB, memory.Used);
    }

    [Fact]
    public void Long_lists_that_are_not_sent_yet_take_half_of_the_budget()
    {
        var memory = new MemoryBudget(4 * MiB);
        string[] subjects = new string[MiB / IntPtr.Size];
        RestCall[] calls = [.. Enumerable.Range(0, 3).Select(_ => new RestCall(new DefaultHttpContext(), memory))];

        calls[0].Page(subjects);
        calls[1].Page(subjects);

        Assert.Equal(2 * MiB, memory.Used);
        Assert.Equal(429, Assert.Throws<RegistryException>(() => calls[2].Page(subjects)).Status);
        Assert.Equal([1, 2], calls[2].Page([1, 2]));
        Array.ForEach(calls, call => call.Dispose());
        Assert.Equal(0, memory.Used);
    }
}
