using System.Collections.Concurrent;

namespace LogBroker.Replication;

/// <summary>
/// Runs tasks in order on one thread, so that they may wait for the disk without blocking the thread pool. An async method that runs here
/// also continues here after each <c>await</c>. The thread starts with the first task. Thread-safe.
/// </summary>
/// <param name="name">The thread's name.</param>
/// <param name="onStarted">Runs on the thread before the first task.</param>
internal sealed class DedicatedThread(string name, Action? onStarted = null) : TaskScheduler, IDisposable
{
    private readonly BlockingCollection<Task> _tasks = [];
    private readonly Lock _gate = new();
    private Thread? _thread;

    /// <summary>Queues an action that throws nothing. Async methods that it calls do not continue here. False after disposal.</summary>
    public bool TryRun(Action work)
    {
        lock (_gate)
        {
            if (_tasks.IsAddingCompleted)
            {
                return false;
            }

            new Task(work, TaskCreationOptions.HideScheduler).Start(this);
            return true;
        }
    }

    /// <summary>Runs the queued tasks, and stops the thread. Later tasks run on the thread pool.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _tasks.CompleteAdding();
        }

        if (_thread != Thread.CurrentThread)
        {
            _thread?.Join();
        }
    }

    protected override void QueueTask(Task task)
    {
        lock (_gate)
        {
            if (_tasks.IsAddingCompleted)
            {
                ThreadPool.UnsafeQueueUserWorkItem(late => TryExecuteTask(late), task, preferLocal: false);
                return;
            }

            if (_thread is null)
            {
                _thread = new Thread(Run) { IsBackground = true, Name = name };
                _thread.UnsafeStart();
            }

            _tasks.Add(task);
        }
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) =>
        _thread == Thread.CurrentThread && TryExecuteTask(task);

    protected override IEnumerable<Task> GetScheduledTasks() => [.. _tasks];

    private void Run()
    {
        onStarted?.Invoke();
        foreach (Task task in _tasks.GetConsumingEnumerable())
        {
            _ = TryExecuteTask(task);
        }
    }
}
