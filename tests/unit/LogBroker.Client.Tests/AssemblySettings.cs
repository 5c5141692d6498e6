// These tests mostly wait for the SDK's retries and timeouts, so a few classes run in parallel.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
