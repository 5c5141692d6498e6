namespace LogBroker.Storage.Tests;

public sealed class OsFileLockTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    /// <summary>A child process has such a copy until its exec.</summary>
    [Fact]
    public void A_lock_is_released_while_a_copy_of_its_descriptor_is_open()
    {
        Platform.RequireLinux("OsDisk makes Linux system calls");
        var disk = new OsDisk();
        IDisposable held = disk.TryLock(_path)!;
        int copy = Posix.FControl(ThisProcess.DescriptorOf(_path), Posix.DuplicateClosedOnExec, 0);
        held.Dispose();
        Assert.False(disk.IsLocked(_path));
        Assert.Equal(0, Posix.Close(copy));
    }
}
