using Xunit;

namespace Broker.Storage.Tests.Entries;

public sealed class ResidentPagesTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(100)]
    public void Releasing_frees_the_pages_of_an_array_and_leaves_its_neighbors_intact(int pages)
    {
        int page = Environment.SystemPageSize;
        int length = (pages * page) + 123;
        byte[][] arrays = [.. Enumerable.Range(0, 21).Select(_ => Enumerable.Repeat((byte)1, length).ToArray())];
        for (int i = 1; i < arrays.Length; i += 2)
            ResidentPages.Release(arrays[i]);

        for (int i = 0; i < arrays.Length; i++)
        {
            int intact = arrays[i].AsSpan().Count((byte)1);
            Assert.Equal(length, arrays[i].Length);
            if (i % 2 == 1 && !HostPlatform.UsesPortableIo)
                Assert.InRange(intact, 0, 2 * page);
            else
                Assert.Equal(length, intact);
        }
    }
}
